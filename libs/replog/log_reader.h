// SPDX-License-Identifier: Apache-2.0
// Reads log bytes that have left the tail cache, through a small block cache. The shard never waits
// for the disk: a cold-read thread fetches data that is not in the page cache, and the caller
// retries. Log verifies the records read here, and never returns a corrupt one. Log shard only.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/lifetime.h"
#include "base/result.h"
#include "base/shared_bytes.h"
#include "base/types.h"
#include "replog/log_files.h"
#include "runtime/loop.h"

namespace gantry::replog {

class LogReader {
 public:
  static constexpr std::int64_t kBlockBytes = 32 << 10;
  using Retry = std::move_only_function<void()>;

  LogReader(runtime::Loop& loop, const LogFiles& files, std::size_t cache_bytes);
  ~LogReader();
  LogReader(const LogReader&) = delete;
  LogReader& operator=(const LogReader&) = delete;

  enum class Status : std::uint8_t { kOk, kWouldBlock };
  // Reads [position, position + size), which must be below `written` and within one file. The view
  // is valid until the next call. On kWouldBlock, call fetch() with the same range and retry.
  Result<std::string_view> read(LogPosition position, std::size_t size, LogPosition written,
                                Status* status);
  // Like read(), but stops at the end of the first block. Returns no bytes instead of failing.
  CachedBytes read_shared(LogPosition position, std::size_t size, LogPosition written);
  // Loads the range into the cache on another thread, then posts `retry` unless the reader is
  // destroyed. An I/O error may be transient, so it is never reported as a corrupt record: `retry`
  // runs after a pause, and read() returns kWouldBlock again.
  void fetch(LogPosition position, std::size_t size, LogPosition written, Retry retry);
  // Whether the range is in the block cache.
  bool has(LogPosition position, std::size_t size) const;
  // Runs `work` on the cold-read thread, then posts `then` unless the reader is destroyed.
  void run_cold(std::move_only_function<void()> work, Retry then = {});
  // Drop the blocks below `position` (retention), or with bytes from `position` on (truncation).
  void forget_below(LogPosition position);
  void forget_from(LogPosition position);
  void forget(LogPosition from, LogPosition to);
  // Runs `retry` after a pause.
  void retry_later(Retry retry);

  // Called for each block that cannot be fetched completely.
  std::function<void(LogPosition from, LogPosition to)> on_unreadable;

 private:
  struct Block {
    std::int64_t number = 0;
    LogPosition start;
    std::size_t valid = 0;  // bytes that were below the written position when read
    std::shared_ptr<char[]> data;
  };
  using Lru = std::list<Block>;
  struct ColdRead {
    std::shared_ptr<io::File> file;
    std::int64_t offset = 0;
    Block block;
    std::size_t wanted = 0;
  };

  struct Fetch {
    LogPosition position;
    std::size_t size;
    LogPosition written;
    std::uint64_t truncations;
    Retry retry;
  };

  // Blocks are aligned within their file, so none crosses a file's end, whatever the file size.
  struct BlockPlace {
    std::int64_t number = 0;
    LogPosition start, end;
  };
  BlockPlace place_of(LogPosition position) const;
  Block* cached(std::int64_t number);
  Block* insert(Block block);
  Block new_block(const BlockPlace& place);
  Result<Block*> load(const BlockPlace& place, std::size_t needed, std::size_t valid,
                      Status* status);
  void start_fetches();
  void start(Fetch fetch);
  void take_fetched(std::vector<ColdRead> reads);

  runtime::Loop& loop_;
  const LogFiles& files_;
  const std::size_t blocks_max_;
  Lru lru_;  // newest first
  std::unordered_map<std::int64_t, Lru::iterator> blocks_;
  std::vector<std::shared_ptr<char[]>> spare_;
  std::string joined_;         // buffer for ranges that span several blocks
  std::deque<Fetch> fetches_;  // not started yet
  std::size_t blocks_on_their_way_ = 0;
  std::vector<Retry> failed_;
  std::unique_ptr<runtime::Timer> retry_timer_;

  std::uint64_t truncations_ = 0;       // fetches begun before a truncation are discarded
  std::atomic<bool> stopping_ = false;  // makes the cold-read thread skip queued reads
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> cold_;
};

}  // namespace gantry::replog
