// SPDX-License-Identifier: Apache-2.0
// A snapshot of a consume queue, for a thread that may wait for the disk. The queue keeps changing
// meanwhile. The view holds a copy of the unwritten entries, and reads the rest from the queue's
// files, the oldest of which may be deleted at any time. One thread at a time.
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
    QueueOffset written;          // entries below this are in the files
    std::vector<char> in_memory;  // the other entries, encoded
  };
  QueueView() = default;  // of an empty queue
  // `files` must outlive the view.
  QueueView(io::FileSystem& files, Content content);

  QueueOffset min() const { return content_.min; }
  QueueOffset max() const { return content_.max; }

  // Reads the entries before `end`, which must lie in (min, max], as many as fit in `out` and from
  // one file. Returns the filled part of `out`. Fails with kNotFound if the file has been deleted.
  Result<std::span<QueueEntry>> read_before(QueueOffset end, std::span<QueueEntry> out);
  // The same for the entries from `from` on, which must lie in [min, max).
  Result<std::span<QueueEntry>> read_from(QueueOffset from, std::span<QueueEntry> out);
  // The next read opens the file again.
  void close() {
    file_.reset();
    file_start_ = -1;
    read_ = std::vector<char>();
  }

  // Returns the first message at or after `position` in the log, or max() if there is none.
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
