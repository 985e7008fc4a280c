// SPDX-License-Identifier: Apache-2.0
#include "kube/pods.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "json/fields.h"
#include "json/parse.h"

namespace gantry::kube {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kNameMax = 253;

constexpr const char* kRevisionLabel = "controller-revision-hash";

Error not_a_pod(std::string_view what) {
  return {ErrorCode::kCorrupt, "the response is not a pod: " + std::string(what)};
}

// Returns null if the pod has no condition of this type.
Json condition_of(const Json& pod, std::string_view type) {
  const Json conditions =
      pod.value(Json::json_pointer("/status/conditions"), Json(Json::value_t::array));
  for (const Json& condition : conditions) {
    if (text_at(condition, "/type") == type) return condition;
  }
  return {};
}

std::string why_unschedulable(const Json& pod) {
  const Json scheduled = condition_of(pod, "PodScheduled");
  if (text_at(scheduled, "/reason") != "Unschedulable") return {};
  // Drop the rest of the message, which lists the pods that the scheduler could not preempt.
  const std::string message = text_at(scheduled, "/message");
  return message.empty() ? "no reason is given" : message.substr(0, message.find(" preemption:"));
}

std::map<std::string, std::string> texts_of(const Json& metadata, const char* key) {
  std::map<std::string, std::string> texts;
  const auto found = metadata.find(key);
  if (found == metadata.end() || !found->is_object()) return texts;
  for (const auto& [name, value] : found->items()) {
    if (value.is_string()) texts.emplace(name, value.get<std::string>());
  }
  return texts;
}

Json merge_patch(const std::map<std::string, std::optional<std::string>>& changes) {
  Json patch = Json::object();
  for (const auto& [key, value] : changes) patch[key] = value ? Json(*value) : Json(nullptr);
  return patch;
}

Json preconditions(const std::string& uid) { return {{"preconditions", {{"uid", uid}}}}; }

}  // namespace

Result<Pod> parse_pod(std::string_view text) {
  const Json json = parse_json(text);
  if (!json.is_object()) return std::unexpected(not_a_pod("expected a JSON object"));
  const auto metadata = json.find("metadata");
  if (metadata == json.end() || !metadata->is_object()) {
    return std::unexpected(not_a_pod("metadata is missing"));
  }
  const auto text_of = [&](const char* key) {
    const auto found = metadata->find(key);
    return found != metadata->end() && found->is_string() ? found->get<std::string>()
                                                          : std::string();
  };
  Pod pod{.name = text_of("name"),
          .uid = text_of("uid"),
          .version = text_of("resourceVersion"),
          .labels = texts_of(*metadata, "labels"),
          .annotations = texts_of(*metadata, "annotations"),
          .deleting = !text_of("deletionTimestamp").empty(),
          .ready = text_at(condition_of(json, "Ready"), "/status") == "True",
          .unschedulable = why_unschedulable(json),
          .node = text_at(json, "/spec/nodeName")};
  if (pod.name.empty() || pod.uid.empty()) {
    return std::unexpected(not_a_pod("metadata.name or metadata.uid is missing"));
  }
  const auto revision = pod.labels.find(kRevisionLabel);
  if (revision != pod.labels.end()) pod.revision = revision->second;
  return pod;
}

std::string label_patch(std::string_view uid, const LabelChanges& changes) {
  Json metadata{{"uid", uid}, {"labels", merge_patch(changes.labels)}};
  if (!changes.annotations.empty()) metadata["annotations"] = merge_patch(changes.annotations);
  if (!changes.if_version.empty()) metadata["resourceVersion"] = changes.if_version;
  return Json{{"metadata", std::move(metadata)}}.dump();
}

bool is_object_name(std::string_view text) {
  const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  return !text.empty() && text.size() <= kNameMax && is_plain(text.front()) &&
         is_plain(text.back()) &&
         std::ranges::all_of(text, [&](char c) { return is_plain(c) || c == '-' || c == '.'; });
}

Pods::Pods(ApiClient& client, std::string name_space)
    : client_(client), path_("/api/v1/namespaces/" + std::move(name_space) + "/pods/") {}

ApiResult<Pod> Pods::get(const std::string& name, const std::stop_token& stop) {
  return call({.method = "GET", .path = path_ + name}, stop);
}

ApiResult<Pod> Pods::change_labels(const std::string& name, const std::string& uid,
                                   const LabelChanges& changes, const std::stop_token& stop) {
  return call({.method = "PATCH",
               .path = path_ + name,
               .body = label_patch(uid, changes),
               .content_type = "application/merge-patch+json"},
              stop);
}

ApiResult<void> Pods::remove(const std::string& name, const std::string& uid,
                             const std::stop_token& stop) {
  GANTRY_TRY(client_.call({.method = "DELETE",
                           .path = path_ + name,
                           .body = preconditions(uid).dump(),
                           .content_type = "application/json"},
                          stop));
  return {};
}

ApiResult<void> Pods::evict(const std::string& name, const std::string& uid,
                            const std::stop_token& stop) {
  const Json body{{"apiVersion", "policy/v1"},
                  {"kind", "Eviction"},
                  {"metadata", {{"name", name}}},
                  {"deleteOptions", preconditions(uid)}};
  GANTRY_TRY(client_.call({.method = "POST",
                           .path = path_ + name + "/eviction",
                           .body = body.dump(),
                           .content_type = "application/json"},
                          stop));
  return {};
}

ApiResult<Pod> Pods::call(const ApiRequest& request, const std::stop_token& stop) {
  const auto body = GANTRY_TRY(client_.call(request, stop));
  auto pod = parse_pod(body);
  if (pod) return *std::move(pod);
  return std::unexpected(ApiError{.failure = Failure::kMalformed,
                                  .method = request.method,
                                  .path = request.path,
                                  .status = {.message = std::move(pod).error().message}});
}

}  // namespace gantry::kube
