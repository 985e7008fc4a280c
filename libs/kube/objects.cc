// SPDX-License-Identifier: Apache-2.0
#include "kube/objects.h"

#include <algorithm>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>

#include "json/fields.h"
#include "json/parse.h"
#include "kube/watch_reader.h"
#include "url/url.h"

namespace gantry::kube {
namespace {

using Json = nlohmann::json;

constexpr int kPageMax = 500, kSmallPage = 50;
// A list restarts if its continue token has expired. This limits the attempts.
constexpr int kListsMax = 5;
constexpr std::chrono::seconds kWatchGrace{5};  // the API server should end the watch first

ApiError malformed(const ApiRequest& request, std::string message) {
  return {.failure = Failure::kMalformed,
          .method = request.method,
          .path = request.path,
          .status = {.message = std::move(message)}};
}

std::string apply_query(std::string_view manager) {
  return "?fieldManager=" + std::string(manager) + "&force=true";
}

}  // namespace

std::string ObjectKind::path(std::string_view name_space) const {
  const std::string root = api_version.contains('/') ? "/apis/" : "/api/";
  const std::string scope = name_space.empty() ? "" : "/namespaces/" + std::string(name_space);
  return root + api_version + scope + "/" + plural;
}

Result<Object> to_object(const Json& json) {
  Object object{.name = text_at(json, "/metadata/name"),
                .name_space = text_at(json, "/metadata/namespace"),
                .uid = text_at(json, "/metadata/uid"),
                .version = text_at(json, "/metadata/resourceVersion")};
  if (object.name.empty() || object.uid.empty() || object.version.empty()) {
    return make_error(ErrorCode::kCorrupt,
                      "not a Kubernetes object: metadata.name, uid or resourceVersion is missing");
  }
  object.json = json.dump();
  return object;
}

Result<Object> parse_object(std::string_view json) { return to_object(parse_json(json)); }

struct Objects::Page {
  std::vector<Object> objects;
  std::string version;
  std::string next;  // empty on the last page
};

Objects::Objects(ApiClient& client, const ObjectKind& kind, std::string_view name_space)
    : client_(client), path_(kind.path(name_space)) {}

ApiResult<ObjectList> Objects::list(const std::stop_token& stop) { return select({}, stop); }

ApiResult<ObjectList> Objects::select(std::string_view labels, const std::stop_token& stop) {
  for (int lists = 1;; ++lists) {
    ObjectList all;
    std::string next;
    for (;;) {
      auto got = page(labels, kPageMax, next, stop);
      if (!got) {
        if (!next.empty() && got.error().is_status(kHttpGone) && lists < kListsMax) break;
        return std::unexpected(std::move(got).error());
      }
      std::ranges::move(got->objects, std::back_inserter(all.objects));
      all.version = std::move(got->version);
      next = std::move(got->next);
      if (next.empty()) return all;
    }
  }
}

ApiResult<void> Objects::for_each(const std::function<void(const Object&)>& take,
                                  const std::stop_token& stop) {
  for (std::string next;;) {
    auto got = GANTRY_TRY(page({}, kSmallPage, next, stop));
    std::ranges::for_each(got.objects, take);
    next = std::move(got.next);
    if (next.empty()) return {};
  }
}

ApiResult<Objects::Page> Objects::page(std::string_view labels, int size, const std::string& next,
                                       const std::stop_token& stop) {
  ApiRequest request{.path = path_ + "?limit=" + std::to_string(size)};
  if (!labels.empty()) request.path += "&labelSelector=" + url::encoded(labels);
  if (!next.empty()) request.path += "&continue=" + url::encoded(next);
  const auto body = GANTRY_TRY(client_.call(request, stop));
  const Json json = parse_json(body);
  Page page{.objects = {},
            .version = text_at(json, "/metadata/resourceVersion"),
            .next = text_at(json, "/metadata/continue")};
  const auto items = json.find("items");
  if (page.version.empty() || items == json.end() || !items->is_array()) {
    return std::unexpected(malformed(request, "the response is not a list"));
  }
  for (const Json& item : *items) {
    auto object = to_object(item);
    if (!object) return std::unexpected(malformed(request, object.error().message));
    page.objects.push_back(*std::move(object));
  }
  return page;
}

ApiResult<Object> Objects::get(const std::string& name, const std::stop_token& stop) {
  return call({.path = path_ + "/" + name}, stop);
}

ApiResult<Object> Objects::create(const std::string& json, const std::stop_token& stop) {
  return call({.method = "POST", .path = path_, .body = json, .content_type = "application/json"},
              stop);
}

ApiResult<Object> Objects::replace(const std::string& name, const std::string& json,
                                   const std::stop_token& stop) {
  return call({.method = "PUT",
               .path = path_ + "/" + name,
               .body = json,
               .content_type = "application/json"},
              stop);
}

ApiResult<Object> Objects::apply(const std::string& name, const std::string& json,
                                 std::string_view manager, const std::stop_token& stop) {
  return call({.method = "PATCH",
               .path = path_ + "/" + name + apply_query(manager),
               .body = json,
               .content_type = "application/apply-patch+yaml"},
              stop);
}

ApiResult<Object> Objects::apply_status(const std::string& name, const std::string& json,
                                        std::string_view manager, const std::stop_token& stop) {
  return call({.method = "PATCH",
               .path = path_ + "/" + name + "/status" + apply_query(manager),
               .body = json,
               .content_type = "application/apply-patch+yaml"},
              stop);
}

ApiResult<Object> Objects::merge(const std::string& name, const std::string& json,
                                 const std::stop_token& stop) {
  return call({.method = "PATCH",
               .path = path_ + "/" + name,
               .body = json,
               .content_type = "application/merge-patch+json"},
              stop);
}

ApiResult<void> Objects::remove(const std::string& name, const std::stop_token& stop) {
  GANTRY_TRY(client_.call({.method = "DELETE", .path = path_ + "/" + name}, stop));
  return {};
}

ApiResult<void> Objects::remove_alone(const std::string& name, std::chrono::seconds patience,
                                      const std::stop_token& stop) {
  const auto answer = GANTRY_TRY(client_.call(
      {.method = "DELETE", .path = path_ + "/" + name + "?propagationPolicy=Orphan"}, stop));
  // The response is the object itself if its dependents have to be orphaned first.
  const auto left = parse_object(answer);
  if (!left) return {};
  return follow_to_end(name, left->version, patience, stop);
}

ApiResult<void> Objects::follow_to_end(const std::string& name, const std::string& version,
                                       std::chrono::seconds patience, const std::stop_token& stop) {
  const ApiRequest request{.path = path_ + "?watch=1&fieldSelector=metadata.name%3D" + name +
                                   "&resourceVersion=" + version +
                                   "&timeoutSeconds=" + std::to_string(patience.count())};
  WatchReader reader;
  bool gone = false;
  const auto take = [&](std::string_view piece) {
    const auto events = reader.take(piece);
    if (!events) return false;
    for (const WatchEvent& event : *events) {
      if (event.type == WatchEvent::Type::kError) return false;
      gone |= event.type == WatchEvent::Type::kDeleted && event.object.name == name;
    }
    return !gone;
  };
  const auto watched = client_.stream(request, patience + kWatchGrace, take, stop);
  if (gone) return {};
  // A watch may end at any time.
  const auto there = get(name, stop);
  if (there) return std::unexpected(malformed(request, name + " is still being deleted"));
  if (there.error().is_status(kHttpNotFound)) return {};
  return std::unexpected(watched ? there.error() : watched.error());
}

ApiResult<Object> Objects::call(const ApiRequest& request, const std::stop_token& stop) {
  const auto body = GANTRY_TRY(client_.call(request, stop));
  auto object = parse_object(body);
  if (!object) return std::unexpected(malformed(request, object.error().message));
  return *std::move(object);
}

}  // namespace gantry::kube
