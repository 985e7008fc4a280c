// SPDX-License-Identifier: Apache-2.0
#include "kube/events.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/utf8.h"
#include "json/parse.h"

namespace gantry::kube {
namespace {

using Json = nlohmann::json;

// The limits of newer API servers.
constexpr std::size_t kMessageMax = 1024;
constexpr std::size_t kEventNameMax = 253;

// FNV-1a: the same in every build, unlike std::hash.
std::uint64_t hash_of(std::initializer_list<std::string_view> parts) {
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  const auto take = [&hash](unsigned char c) { hash = (hash ^ c) * 0x100000001b3ULL; };
  for (const std::string_view part : parts) {
    for (const char c : part) take(static_cast<unsigned char>(c));
    take(0);
  }
  return hash;
}

// Messages quote other servers, so they may not be valid UTF-8.
std::string json_text(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace

std::string_view to_string(EventType type) {
  return type == EventType::kWarning ? "Warning" : "Normal";
}

std::string kube_time(std::int64_t unix_ms) {
  return fmt::format("{:%FT%TZ}", fmt::gmtime(unix_ms / 1000));
}

std::string event_name(const ObjectReference& about, const Event& event) {
  const std::string end =
      fmt::format(".{:016x}", hash_of({about.uid, to_string(event.type), event.reason}));
  std::string name = about.name.substr(0, kEventNameMax - end.size());
  while (name.ends_with('-') || name.ends_with('.')) name.pop_back();
  return name + end;
}

std::string event_json(const ObjectReference& about, const Event& event, const Reporter& reporter,
                       std::int64_t now_ms) {
  const std::string now = kube_time(now_ms);
  return json_text(
      {{"apiVersion", "v1"},
       {"kind", "Event"},
       {"metadata", {{"name", event_name(about, event)}, {"namespace", about.name_space}}},
       {"involvedObject",
        {{"apiVersion", about.api_version},
         {"kind", about.kind},
         {"namespace", about.name_space},
         {"name", about.name},
         {"uid", about.uid}}},
       {"type", to_string(event.type)},
       {"reason", event.reason},
       {"message", utf8_prefix(event.message, kMessageMax)},
       {"source", {{"component", reporter.component}}},
       {"reportingComponent", reporter.component},
       {"reportingInstance", reporter.pod},
       {"firstTimestamp", now},
       {"lastTimestamp", now},
       {"count", 1}});
}

std::string event_patch(const Event& event, std::optional<std::int64_t> count,
                        std::int64_t now_ms) {
  Json patch{{"message", utf8_prefix(event.message, kMessageMax)},
             {"lastTimestamp", kube_time(now_ms)}};
  if (count) patch["count"] = *count;
  return json_text(patch);
}

Result<std::int64_t> parse_event_count(std::string_view text) {
  const Json json = parse_json(text);
  if (!json.is_object() || json.value("kind", Json()) != "Event") {
    return make_error(ErrorCode::kCorrupt, "the response is not an Event");
  }
  const auto count = json.find("count");
  if (count == json.end() || !count->is_number_integer()) return 1;
  return std::max<std::int64_t>(1, count->get<std::int64_t>());
}

std::optional<std::int64_t> parse_kube_time(const std::string& text) {
  std::tm parts{};
  if (strptime(text.c_str(), "%Y-%m-%dT%H:%M:%SZ", &parts) == nullptr) return std::nullopt;
  return std::int64_t{timegm(&parts)} * 1000;
}

Events::Events(ApiClient& client, std::string name_space, Reporter reporter)
    : client_(client), name_space_(std::move(name_space)), reporter_(std::move(reporter)) {}

ApiResult<Events::Posted> Events::post(const ObjectReference& about, const Event& event,
                                       std::int64_t now_ms, const std::stop_token& stop) {
  const std::string path = "/api/v1/namespaces/" +
                           (about.name_space.empty() ? name_space_ : about.name_space) + "/events";
  const std::string name = path + "/" + event_name(about, event);
  if (const auto known = counts_.find(name); known != counts_.end()) {
    auto counted = count(name, event, known->second + 1, now_ms, stop);
    if (counted || !counted.error().is_status(kHttpNotFound)) return counted;
    counts_.erase(name);
  }
  const auto created = client_.call({.method = "POST",
                                     .path = path,
                                     .body = event_json(about, event, reporter_, now_ms),
                                     .content_type = "application/json"},
                                    stop);
  if (created) {
    counts_[name] = 1;
    return Posted::kCreated;
  }
  if (!created.error().is_status(kHttpConflict)) return std::unexpected(created.error());
  // An earlier run of this program created the Event. Get its count from the response to a patch,
  // so that no permission to read Events is needed.
  const auto before = GANTRY_TRY(patch(name, event_patch(event, std::nullopt, now_ms), stop));
  return count(name, event, before + 1, now_ms, stop);
}

ApiResult<Events::Posted> Events::count(const std::string& name, const Event& event,
                                        std::int64_t times, std::int64_t now_ms,
                                        const std::stop_token& stop) {
  const auto counted = GANTRY_TRY(patch(name, event_patch(event, times, now_ms), stop));
  counts_[name] = counted;
  return Posted::kCounted;
}

ApiResult<std::int64_t> Events::patch(const std::string& name, const std::string& body,
                                      const std::stop_token& stop) {
  const ApiRequest request{.method = "PATCH",
                           .path = name,
                           .body = body,
                           .content_type = "application/merge-patch+json"};
  const auto answer = GANTRY_TRY(client_.call(request, stop));
  const auto count = parse_event_count(answer);
  if (count) return *count;
  return std::unexpected(ApiError{.failure = Failure::kMalformed,
                                  .method = request.method,
                                  .path = request.path,
                                  .status = {.message = count.error().message}});
}

}  // namespace gantry::kube
