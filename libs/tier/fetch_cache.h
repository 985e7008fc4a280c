// SPDX-License-Identifier: Apache-2.0
// Decoded pieces of segments, fetched by threads of their own. Requests for the same piece share
// one download. Log shard only; never waits for the bucket.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <memory>

#include "base/clock.h"
#include "base/lifetime.h"
#include "bucket/bucket.h"
#include "runtime/loop.h"
#include "tier/segment_format.h"

namespace gantry::tier {

class FetchCache {
 public:
  static constexpr std::size_t kThreads = 8;
  static constexpr std::chrono::milliseconds kWaitMax{5000};
  using Done = std::move_only_function<void(const Result<void>&)>;

  // The bucket's requests must be cancelled before this object is destroyed.
  FetchCache(runtime::Loop& loop, const Clock& clock, bucket::Bucket& bucket,
             std::size_t bytes_max);
  ~FetchCache();

  std::shared_ptr<const Content> find(const Piece& piece);  // null: fetch() it

  // `done` runs later, within kWaitMax. A piece that has just failed fails again at once.
  void fetch(const Piece& piece, Done done);
  // Fetches a block that will be read soon, unless that would displace blocks that are in use.
  void read_ahead(const Piece& piece, std::size_t plain_bytes);
  // The block has been read to its end, so it is evicted first.
  void release(const Piece& piece);
  // False while the bucket or this piece is failing. Then it is tried in the background.
  bool is_worth_waiting_for(const Piece& piece);

  // Of the last fetch, if it has failed in the last minutes; otherwise empty.
  const std::string& last_error() const { return last_error_; }
  void forget_error() { last_error_.clear(); }

 private:
  using Key = std::pair<std::string, std::int64_t>;
  struct Cached {
    Key key;
    std::shared_ptr<const Content> content;
    std::size_t bytes = 0;
    std::int64_t used_us = 0;  // 0: released
  };
  // Blocks cannot displace the index pages that lead to them.
  struct Shelf {
    std::list<Cached> by_use;  // the most recent first
    std::size_t bytes = 0, bytes_max = 0;
  };
  struct Download {
    Piece piece;
    std::size_t ahead_bytes = 0;
    std::int64_t asked_us = 0;
    std::vector<Done> waiters{};
    bool has_started = false;
  };
  struct Failure {
    Error error;
    std::int64_t until_us = 0;
  };

  static Key key_of(const Piece& piece) { return {piece.object, piece.extent.at}; }
  Shelf& shelf_of(const Piece& piece) {
    return piece.kind == Piece::Kind::kRecords ? blocks_ : pages_;
  }
  const Error* recent_failure(const Key& key) const;
  Download& request(const Piece& piece);
  void start_downloads();
  void finish(const Key& key, Result<Content> content);
  void insert(const Piece& piece, Content content);
  void note_failure(const Key& key, const Error& error);
  void expire();

  runtime::Loop& loop_;
  const Clock& clock_;
  bucket::Bucket& bucket_;
  Shelf pages_, blocks_;
  std::map<Key, std::list<Cached>::iterator> cached_;
  std::map<Key, Download> downloads_;
  std::deque<Key> queued_;
  std::map<Key, Failure> failures_;
  std::size_t ahead_bytes_ = 0;  // of downloads
  std::string last_error_;
  std::int64_t last_error_us_ = 0;
  bool is_bucket_failing_ = false;
  std::unique_ptr<runtime::Timer> timer_;  // from the first fetch on
  Lifetime lifetime_;
  std::vector<runtime::TaskRunner*> idle_;
  std::vector<std::unique_ptr<runtime::TaskRunner>> threads_;
};

}  // namespace gantry::tier
