// SPDX-License-Identifier: Apache-2.0
// Events (core/v1), in the form in which client-go's recorder writes them: each
// kind of event about an object is one Event, whose repetitions are counted.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/result.h"
#include "kube/api_client.h"

namespace gantry::kube {

enum class EventType : std::uint8_t { kNormal, kWarning };
std::string_view to_string(EventType type);  // "Normal", "Warning"

// The object that an Event is about. `kubectl describe` shows the Events that name its uid.
struct ObjectReference {
  std::string name{};
  std::string name_space{};
  std::string uid{};
  std::string api_version = "v1";
  std::string kind = "Pod";
};

// The program that reports an Event, and its pod.
struct Reporter {
  std::string component{};
  std::string pod{};
};

struct Event {
  EventType type = EventType::kNormal;
  std::string reason{};   // UpperCamelCase, for programs
  std::string message{};  // human-readable; truncated to 1 KiB
};

// Equal for the same object (by uid), type and reason, so that a program continues the count after
// a restart.
std::string event_name(const ObjectReference& about, const Event& event);

// Builds the Event for the first occurrence.
std::string event_json(const ObjectReference& about, const Event& event, const Reporter& reporter,
                       std::int64_t now_ms);

// Builds the merge patch for a repeated occurrence. Without `count`, the count is left unchanged.
std::string event_patch(const Event& event, std::optional<std::int64_t> count, std::int64_t now_ms);

// Returns the count from the response to a patch. An Event from another source may have none, which
// counts as 1. Fails if `json` is not an Event.
Result<std::int64_t> parse_event_count(std::string_view json);

// Formats Unix milliseconds as a Kubernetes timestamp: "2020-01-31T23:59:59Z".
std::string kube_time(std::int64_t unix_ms);
std::optional<std::int64_t> parse_kube_time(const std::string& text);

// Use only on the thread of the client, which must outlive this. Names must be valid object names.
class Events {
 public:
  enum class Posted : std::uint8_t { kCreated, kCounted };

  // `name_space` is the default for references that have none.
  Events(ApiClient& client, std::string name_space, Reporter reporter);

  // Creates the Event, or increases the count of an existing one. An Event that Kubernetes has
  // deleted (it keeps them for an hour) is created again.
  ApiResult<Posted> post(const ObjectReference& about, const Event& event, std::int64_t now_ms,
                         const std::stop_token& stop = {});

 private:
  // `name` is the Event's path.
  ApiResult<Posted> count(const std::string& name, const Event& event, std::int64_t times,
                          std::int64_t now_ms, const std::stop_token& stop);
  // Returns the count after the patch.
  ApiResult<std::int64_t> patch(const std::string& name, const std::string& body,
                                const std::stop_token& stop);

  ApiClient& client_;
  const std::string name_space_;
  const Reporter reporter_;
  std::map<std::string, std::int64_t> counts_;  // by path, as last seen
};

}  // namespace gantry::kube
