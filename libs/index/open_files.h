// SPDX-License-Identifier: Apache-2.0
// Which files of consume queues are open. Clients create queues, so there may be more of them than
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

// One file that its owner keeps open, unless others have needed the place meanwhile.
class OpenFile {
 public:
  // Null: a place of its own, outside of any bound.
  explicit OpenFile(OpenFiles* shared) : shared_(shared) {}
  ~OpenFile() { close(); }
  OpenFile(const OpenFile&) = delete;
  OpenFile& operator=(const OpenFile&) = delete;

  void open(std::unique_ptr<io::File> file);
  // Null: it is closed. Valid until another file is opened.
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
  std::list<OpenFile*> by_use_;  // the latest first
};

}  // namespace gantry::index
