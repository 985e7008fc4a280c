// SPDX-License-Identifier: Apache-2.0
// What the resources of Gantry have in common, whatever their kind: who they are, how they ask for
// a pause or a rehearsal, and the status that tells people what became of them. Plain values.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "kube/events.h"
#include "kube/objects.h"

namespace gantry::ops {

inline constexpr const char* kApiVersion = "gantry.dev/v1alpha1";
inline constexpr const char* kFieldManager = "gantry-operator";

struct CustomResource {
  std::string name{};
  std::string name_space{};
  std::string uid{};
  std::string created{};  // sorts as text
  std::int64_t generation = 0;
  bool paused = false;   // annotation gantry.dev/paused: "true"
  bool dry_run = false;  // annotation gantry.dev/dry-run: "true"
  bool has_spec = false;
  nlohmann::json spec = nlohmann::json::object();
  nlohmann::json status = nlohmann::json::object();
  std::string transfers{};  // annotation gantry.dev/transfer of a GantryCluster
};

Result<CustomResource> parse_custom_resource(const kube::Object& object);

kube::ObjectKind gantry_kind(const char* kind, const char* plural);
const kube::ObjectKind& cluster_kind();

// The value of spec.cluster: NAME, or NAMESPACE/NAME.
struct ClusterReference {
  std::string name_space{};
  std::string name{};  // empty: the only cluster of the namespace

  auto operator<=>(const ClusterReference&) const = default;
};
ClusterReference cluster_of(const CustomResource& resource);

enum class Truth : std::uint8_t { kYes, kNo, kUnknown };

struct Condition {
  std::string type = "Ready";  // whether everything is as the resource asks for
  Truth status = Truth::kUnknown;
  std::string reason{};   // UpperCamelCase, for programs
  std::string message{};  // for people; says what to do if somebody has to do something

  bool operator==(const Condition&) const = default;
};

// Whether the resource says that it is ready, as it is specified now. Nothing: nobody has looked.
std::optional<Condition> readiness_of(const CustomResource& resource);

// The whole status with those conditions; what `more` has stands beside them. A condition whose
// value stays the same keeps its time. Nothing: the resource says all of it already.
std::optional<nlohmann::json> new_status(const CustomResource& resource,
                                         std::span<const Condition> conditions,
                                         const nlohmann::json& more, std::int64_t now_ms);

// What apply_status() of kube::Objects takes.
std::string status_patch(const kube::ObjectKind& kind, const std::string& name,
                         const nlohmann::json& status);

// A failure is only logged.
void post_event(kube::Events& events, const kube::ObjectKind& kind, const CustomResource& resource,
                const kube::Event& event, const std::stop_token& stop);

}  // namespace gantry::ops
