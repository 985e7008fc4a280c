// SPDX-License-Identifier: Apache-2.0
// A local copy of all objects of one kind in one namespace. Its own thread keeps it up to date: it
// lists the objects once and then watches for changes. After an interruption it continues from
// the last version it saw, or lists again if the API server no longer has that version.
//
// Users compare the whole copy with the actual state each time: an event only tells them when to
// look.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "kube/api_client.h"
#include "kube/objects.h"

namespace gantry::kube {

struct CopyView {
  bool complete = false;      // a full list has been loaded at least once
  bool no_such_kind = false;  // the API server does not know the kind (yet)
  std::string obstacle{};     // why the copy may be stale; empty if it is current
  // By name; by NAMESPACE/NAME in a copy of all namespaces.
  std::map<std::string, std::shared_ptr<const Object>, std::less<>> objects{};
};

class ObjectCopy {
 public:
  struct Options {
    RetryPolicy pauses{.first_delay = std::chrono::milliseconds(500),
                       .delay_max = std::chrono::milliseconds(30'000)};  // after failures
    std::chrono::seconds watch_max{120};  // the API server ends a watch after that time
  };

  // `client` must not be shared. `changed` runs on the copy's thread after each change of the view.
  ObjectCopy(ApiClient client, ObjectKind kind, const std::string& name_space,
             std::function<void()> changed, Options options);
  ~ObjectCopy() { stop(); }
  ObjectCopy(const ObjectCopy&) = delete;
  ObjectCopy& operator=(const ObjectCopy&) = delete;

  void start();
  void request_stop() { thread_.request_stop(); }
  void stop();  // idempotent
  CopyView view() const;
  // Returns the final state of the objects whose deletion was seen since the last call. An object
  // that was deleted while no watch was running only disappears from the view.
  std::vector<std::shared_ptr<const Object>> take_deleted();

 private:
  void run(const std::stop_token& stop);
  // Follows changes until the objects have to be listed again.
  ApiResult<void> follow(const std::stop_token& stop);
  ApiResult<void> list(const std::stop_token& stop);
  ApiResult<void> watch(const std::stop_token& stop);
  void note(const ApiError& error);
  std::string key_of(const Object& object) const;

  const ObjectKind kind_;
  const bool all_namespaces_;
  const std::string path_;
  const std::function<void()> changed_;
  const Options options_;
  ApiClient client_;
  Objects objects_;
  std::string version_;  // the last resourceVersion seen; used only by the thread
  mutable std::mutex mutex_;
  CopyView view_;
  std::vector<std::shared_ptr<const Object>> deleted_;
  std::jthread thread_;
};

}  // namespace gantry::kube
