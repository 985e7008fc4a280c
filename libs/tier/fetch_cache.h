// SPDX-License-Identifier: Apache-2.0
// Caches decoded pieces of segments, which dedicated threads fetch. Requests for the same piece
// share one download, and neighbouring pieces share one request to the bucket. Log shard only;
// never waits for the bucket.
#pragma once

#include <array>
#include <list>
#include <map>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "base/lifetime.h"
#include "bucket/bucket.h"
#include "runtime/loop.h"
#include "tier/piece_store.h"
#include "tier/read_windows.h"
#include "tier/segment_reader.h"

namespace gantry::tier {

class FetchCache {
 public:
  static constexpr std::chrono::milliseconds kWaitMax{5000};
  using Done = std::move_only_function<void(const Result<void>&)>;

  // How many requests a cache of this size makes at a time.
  static std::size_t threads_for(std::size_t bytes_max);

  // The bucket's requests must be cancelled before this object is destroyed.
  FetchCache(runtime::Loop& loop, const Clock& clock, bucket::Bucket& bucket,
             std::size_t bytes_max);
  ~FetchCache();

  // Returns null if the piece is not cached. Then call fetch().
  std::shared_ptr<const Content> find(const Piece& piece) { return store_.use(piece); }

  // `done` runs later. It gets kBusy if other downloads have kept this one from starting for
  // kWaitMax, and an error within the same time if the bucket fails. A piece that has just failed
  // fails again at once.
  void fetch(const Piece& piece, Done done);
  // Prefetches a piece that will be read soon. Returns false if that would evict needed blocks, or
  // if the bucket is failing.
  bool read_ahead(const Piece& piece);
  bool is_fetching(const Piece& piece) const { return downloads_.contains(key_of(piece)); }
  ReadWindows& windows() { return windows_; }
  // Marks a block as fully read, so that it is evicted first.
  void release(const Piece& piece);
  // Returns false while the bucket or this piece is failing, and then retries it in the background.
  bool is_worth_waiting_for(const Piece& piece);

  // The error of the last fetch if it failed in the last minutes; otherwise empty.
  const std::string& last_error() const { return last_error_; }
  void forget_error() {
    last_error_.clear();
    is_bucket_failing_ = false;
  }

 private:
  // Downloads start in this order. One page unblocks many readers.
  enum Priority : std::uint8_t { kPage, kBlock, kAhead };
  struct Download {
    Piece piece;
    Priority priority = kAhead;
    std::list<Download*>::iterator place{};  // in `queued_`, until it starts
    std::int64_t asked_us = 0;
    std::optional<std::int64_t> started_us{};
    bool is_alone = false;  // it does not share a request
    std::vector<Done> waiters{};
  };
  struct Failure {
    Error error;
    std::int64_t until_us = 0;
  };

  const Error* recent_failure(const PieceKey& key) const;
  Download& request(const Piece& piece, bool is_ahead);
  void enqueue(Download& download);
  void start_soon();
  void start_downloads();
  bool has_capacity_for(const Piece& piece) const;
  // Marks the download and its waiting neighbours as started.
  std::vector<Piece> take_with_neighbours(Download& first);
  void finish_request(const std::vector<Piece>& pieces, Result<Contents> contents);
  void finish(const PieceKey& key, Result<Content> content);
  void note_failure(const PieceKey& key, const Error& error);
  void expire();

  runtime::Loop& loop_;
  const Clock& clock_;
  bucket::Bucket& bucket_;
  const std::size_t threads_max_;
  PieceStore store_;
  ReadWindows windows_;
  std::map<PieceKey, Download> downloads_;
  std::array<std::list<Download*>, kAhead + 1> queued_;
  std::map<PieceKey, Failure> failures_;
  std::size_t asked_bytes_ = 0,
              started_bytes_ = 0;  // record bytes of all and of started downloads
  // The bytes in flight. Their limit adapts, so that requests do not time out on a slow link.
  std::int64_t transfer_bytes_ = 0, transfer_bytes_max_;
  bool is_start_posted_ = false;
  std::string last_error_;
  std::int64_t last_error_us_ = 0;
  bool is_bucket_failing_ = false;
  std::unique_ptr<runtime::Timer> timer_;  // created at the first fetch
  Lifetime lifetime_;
  std::vector<runtime::TaskRunner*> idle_;
  std::vector<std::unique_ptr<runtime::TaskRunner>> threads_;
};

}  // namespace gantry::tier
