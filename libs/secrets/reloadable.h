// SPDX-License-Identifier: Apache-2.0
// A value that is reloaded when its files change, so that a password or a certificate can be
// replaced without a restart. Copies share the value. Any thread.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "secrets/file_watch.h"

namespace gantry::secrets {

template <class T>
class Reloadable {
 public:
  using Read = std::function<Result<T>()>;

  // Holds a default-constructed T, which is never reloaded.
  Reloadable() = default;

  // Calls `read` now, and again whenever get() finds that one of `paths` has changed. A failed
  // reload is logged and keeps the previous value.
  static Result<Reloadable> from(std::vector<std::string> paths, Read read,
                                 const Clock& clock = system_clock()) {
    Reloadable made;
    made.state_ = std::make_shared<State>(FileWatch(std::move(paths), clock), std::move(read));
    GANTRY_TRY(made.state_->load());
    return made;
  }

  bool empty() const { return state_ == nullptr; }

  T get() const {
    if (empty()) return T{};
    const std::scoped_lock lock(state_->mutex);
    if (state_->files.changed()) {
      const Result<void> loaded = state_->load();
      loaded ? state_->files.log_taken() : FileWatch::log_refused(loaded.error());
    }
    return state_->value;
  }

 private:
  struct State {
    State(FileWatch watch, Read reader) : files(std::move(watch)), read(std::move(reader)) {}
    Result<void> load() {
      value = GANTRY_TRY(read());
      return {};
    }

    std::mutex mutex;
    FileWatch files;
    const Read read;
    T value{};
  };

  std::shared_ptr<State> state_;
};

}  // namespace gantry::secrets
