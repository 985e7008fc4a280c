// SPDX-License-Identifier: Apache-2.0
// Limits the open files of consume queues. Clients create queues, so there may be more of them than
// a process can have files open. All queues of a store therefore share a bounded number of open
// files, and the least recently used one is closed to make room. Log shard only.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <optional>

#include "io/file_system.h"

namespace gantry::index {

class OpenFiles;

// A file that stays open until its owner closes it or OpenFiles evicts it.
class OpenFile {
 public:
  // If `shared` is null, the file is never evicted and counts toward no limit.
  explicit OpenFile(OpenFiles* shared) : shared_(shared) {}
  ~OpenFile() { close(); }
  OpenFile(const OpenFile&) = delete;
  OpenFile& operator=(const OpenFile&) = delete;

  void open(std::unique_ptr<io::File> file);
  // Returns null if the file is closed. The result is valid until another file is opened.
  io::File* use();
  void close();

 private:
  friend class OpenFiles;
  OpenFiles* const shared_;
  std::unique_ptr<io::File> file_;
  std::optional<std::list<OpenFile*>::iterator> place_;
};

class OpenFiles {
 public:
  explicit OpenFiles(std::size_t open_max) : open_max_(open_max) {}
  std::size_t size() const { return by_use_.size(); }

 private:
  friend class OpenFile;
  const std::size_t open_max_;
  std::list<OpenFile*> by_use_;  // most recently used first
};

}  // namespace gantry::index
