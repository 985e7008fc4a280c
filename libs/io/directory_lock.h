// SPDX-License-Identifier: Apache-2.0
// Allows only one process per store, with an exclusive lock on the file `lock` in the store
// directory, as in RocketMQ. The kernel releases the lock when the process ends, even by a crash.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"

namespace gantry::io {

class DirectoryLock {
 public:
  // Fails with kConflict, naming the directory, if another process holds the lock.
  static Result<std::unique_ptr<DirectoryLock>> acquire(const std::string& directory);
  ~DirectoryLock();
  DirectoryLock(const DirectoryLock&) = delete;
  DirectoryLock& operator=(const DirectoryLock&) = delete;

 private:
  explicit DirectoryLock(int fd) : fd_(fd) {}
  int fd_;
};

}  // namespace gantry::io
