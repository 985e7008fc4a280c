// SPDX-License-Identifier: Apache-2.0
// A consume queue as it was when the view was made, for a thread that may wait for the disk. The
// queue goes on meanwhile: what has not been written yet is in the view, the rest is read from the
// queue's files, of which the first may be deleted at any time. One thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "index/queue_entry.h"
#include "io/file_system.h"

namespace gantry::index {

class QueueView {
 public:
  struct Content {
    std::string directory;
    std::int64_t file_bytes = 0;
    QueueOffset min, max;
    QueueOffset written;          // entries below are in the files,
    std::vector<char> in_memory;  // the others here, encoded
  };
  QueueView() = default;  // of an empty queue
  // `files` must outlive the view.
  QueueView(io::FileSystem& files, Content content);

  QueueOffset min() const { return content_.min; }
  QueueOffset max() const { return content_.max; }

  // The entries before `end`, which must lie in (min, max]: as many as `out` holds and one file
  // has. Returns the part of `out` that they fill. kNotFound: their file has been deleted.
  Result<std::span<QueueEntry>> read_before(QueueOffset end, std::span<QueueEntry> out);
  // The same for the entries from `from` on, which must lie in [min, max).
  Result<std::span<QueueEntry>> read_from(QueueOffset from, std::span<QueueEntry> out);
  // The next read opens the file again.
  void close() {
    file_.reset();
    file_start_ = -1;
    read_ = std::vector<char>();
  }

  // The first message at or behind `position` in the log; max() if there is none.
  Result<QueueOffset> find(LogPosition position);

 private:
  Result<void> read_file(QueueOffset from, std::span<char> out);
  Result<QueueEntry> message_from(QueueOffset offset);

  io::FileSystem* files_ = nullptr;
  Content content_;
  std::unique_ptr<io::File> file_;
  std::int64_t file_start_ = -1;
  std::vector<char> read_;
};

}  // namespace gantry::index
