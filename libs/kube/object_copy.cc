// SPDX-License-Identifier: Apache-2.0
#include "kube/object_copy.h"

#include <pthread.h>

#include <optional>
#include <random>
#include <utility>

#include "kube/watch_reader.h"
#include "logging/log.h"

namespace gantry::kube {
namespace {

using std::chrono::milliseconds;

constexpr Logger kLog("kube");
// Added to watch_max, so that the server normally ends a watch before the client times out.
constexpr milliseconds kGrace{15'000};

}  // namespace

ObjectCopy::ObjectCopy(ApiClient client, ObjectKind kind, const std::string& name_space,
                       std::function<void()> changed, Options options)
    : kind_(std::move(kind)),
      all_namespaces_(name_space.empty()),
      path_(kind_.path(name_space)),
      changed_(std::move(changed)),
      options_(options),
      client_(std::move(client)),
      objects_(client_, kind_, name_space) {}

void ObjectCopy::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void ObjectCopy::stop() {
  thread_.request_stop();
  if (thread_.joinable()) thread_.join();
}

CopyView ObjectCopy::view() const {
  const std::lock_guard lock(mutex_);
  return view_;
}

std::vector<std::shared_ptr<const Object>> ObjectCopy::take_deleted() {
  const std::lock_guard lock(mutex_);
  return std::exchange(deleted_, {});
}

void ObjectCopy::run(const std::stop_token& stop) {
  pthread_setname_np(pthread_self(), "object-copy");
  std::minstd_rand random{std::random_device{}()};
  // A proxy or an API server that shuts down may end each watch at once, and without an error.
  const auto short_watch =
      std::min<std::chrono::milliseconds>(options_.watch_max / 2, std::chrono::seconds(5));
  for (int failures = 0, short_watches = 0; !stop.stop_requested();) {
    const std::string before = version_;
    const auto began = std::chrono::steady_clock::now();
    const auto followed = follow(stop);
    if (stop.stop_requested()) return;
    const bool is_over = followed || followed.error().is_status(kHttpGone);
    const bool was_short = is_over && std::chrono::steady_clock::now() - began < short_watch;
    short_watches = was_short ? short_watches + 1 : 0;
    if (followed || version_ != before) failures = 0;
    if (followed) {
      if (short_watches <= 1) continue;
    } else if (followed.error().is_status(kHttpGone)) {
      kLog.info("the API server no longer has resource version {}: all {} are listed again",
                version_, kind_.plural);
      version_.clear();
      if (failures++ == 0 && short_watches <= 1) continue;
    } else {
      note(followed.error());
      ++failures;
    }
    const double spread = std::uniform_real_distribution<double>(0.0, 1.0)(random);
    wait_or_stop(backoff(options_.pauses, std::max(failures, short_watches - 1), spread), stop);
  }
}

ApiResult<void> ObjectCopy::follow(const std::stop_token& stop) {
  if (version_.empty()) GANTRY_TRY(list(stop));
  return watch(stop);
}

ApiResult<void> ObjectCopy::list(const std::stop_token& stop) {
  auto listed = GANTRY_TRY(objects_.list(stop));
  CopyView view{.complete = true};
  for (Object& object : listed.objects) {
    std::string key = key_of(object);
    view.objects[std::move(key)] = std::make_shared<const Object>(std::move(object));
  }
  version_ = std::move(listed.version);
  {
    const std::lock_guard lock(mutex_);
    if (!view_.obstacle.empty()) kLog.info("the cache of {} is up to date again", kind_.plural);
    view_ = std::move(view);
  }
  changed_();
  return {};
}

ApiResult<void> ObjectCopy::watch(const std::stop_token& stop) {
  const ApiRequest request{.path = path_ +
                                   "?watch=1&allowWatchBookmarks=true&resourceVersion=" + version_ +
                                   "&timeoutSeconds=" + std::to_string(options_.watch_max.count())};
  WatchReader reader;
  std::optional<ApiError> over;
  const auto fail = [&](Failure failure, int http_status, Status status) {
    over = ApiError{.failure = failure,
                    .method = request.method,
                    .path = request.path,
                    .http_status = http_status,
                    .status = std::move(status)};
    return false;
  };
  const auto take = [&](std::string_view piece) {
    auto events = reader.take(piece);
    if (!events) return fail(Failure::kMalformed, 0, {.message = events.error().message});
    bool changed = false;
    for (WatchEvent& event : *events) {
      if (event.type == WatchEvent::Type::kError) {
        return fail(Failure::kStatus, event.http_status, std::move(event.status));
      }
      version_ = event.object.version;
      const std::lock_guard lock(mutex_);
      view_.obstacle.clear();
      if (event.type == WatchEvent::Type::kMark) continue;
      changed = true;
      const auto object = std::make_shared<const Object>(std::move(event.object));
      if (event.type == WatchEvent::Type::kDeleted) {
        view_.objects.erase(key_of(*object));
        deleted_.push_back(object);
      } else {
        view_.objects[key_of(*object)] = object;
      }
    }
    if (changed) changed_();
    return true;
  };
  const auto ended = client_.stream(request, options_.watch_max + kGrace, take, stop);
  if (over) return std::unexpected(*std::move(over));
  return ended;
}

std::string ObjectCopy::key_of(const Object& object) const {
  return all_namespaces_ ? object.name_space + "/" + object.name : object.name;
}

void ObjectCopy::note(const ApiError& error) {
  const bool no_such_kind = error.is_status(kHttpNotFound);
  std::string obstacle = error.describe();
  bool news = false;
  {
    const std::lock_guard lock(mutex_);
    news = view_.obstacle != obstacle;
    view_.obstacle = obstacle;
    view_.no_such_kind = no_such_kind;
    // Deleting a kind also deletes its objects.
    if (no_such_kind) view_.objects.clear();
  }
  if (no_such_kind) version_.clear();
  if (!news) return;
  if (no_such_kind) {
    kLog.warn("this cluster has no {}: its CustomResourceDefinition is not installed", kind_.kind);
  } else {
    kLog.warn("the cache of {} may be stale: {}", kind_.plural, obstacle);
  }
  changed_();
}

}  // namespace gantry::kube
