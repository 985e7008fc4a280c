// SPDX-License-Identifier: Apache-2.0
#include "tier/fetch_cache.h"

#include <fmt/format.h>

#include <utility>

#include "errors/cause.h"
#include "logging/log.h"
#include "tier/segment_reader.h"

namespace gantry::tier {
namespace {

constexpr Logger kLog("tier");
constexpr std::chrono::milliseconds kExpiryPeriod{250};
constexpr std::int64_t kFailureKeptUs = 1'000'000, kErrorShownUs = 120'000'000;
constexpr std::int64_t kInUseUs = 10'000'000;

}  // namespace

FetchCache::FetchCache(runtime::Loop& loop, const Clock& clock, bucket::Bucket& bucket,
                       std::size_t bytes_max)
    : loop_(loop), clock_(clock), bucket_(bucket) {
  pages_.bytes_max = bytes_max / 4;
  blocks_.bytes_max = bytes_max - pages_.bytes_max;
}

FetchCache::~FetchCache() { lifetime_.end(); }

std::shared_ptr<const Content> FetchCache::find(const Piece& piece) {
  const auto found = cached_.find(key_of(piece));
  if (found == cached_.end() || found->second->content->index() != std::to_underlying(piece.kind)) {
    return nullptr;
  }
  std::list<Cached>& by_use = shelf_of(piece).by_use;
  by_use.splice(by_use.begin(), by_use, found->second);
  found->second->used_us = clock_.steady_us();
  return found->second->content;
}

void FetchCache::release(const Piece& piece) {
  const auto found = cached_.find(key_of(piece));
  if (found == cached_.end()) return;
  found->second->used_us = 0;
  blocks_.by_use.splice(blocks_.by_use.end(), blocks_.by_use, found->second);
}

const Error* FetchCache::recent_failure(const Key& key) const {
  const auto found = failures_.find(key);
  return found == failures_.end() ? nullptr : &found->second.error;
}

FetchCache::Download& FetchCache::request(const Piece& piece) {
  const auto [at, is_new] = downloads_.try_emplace(
      key_of(piece), Download{.piece = piece, .asked_us = clock_.steady_us()});
  if (is_new) queued_.push_back(at->first);
  if (!timer_) timer_ = loop_.every(kExpiryPeriod, [this] { expire(); });
  start_downloads();
  return at->second;
}

void FetchCache::fetch(const Piece& piece, Done done) {
  if (const Error* const error = recent_failure(key_of(piece))) {
    return loop_.post(lifetime_.guard(
        [error = *error, done = std::move(done)]() mutable { done(std::unexpected(error)); }));
  }
  request(piece).waiters.push_back(std::move(done));
}

void FetchCache::read_ahead(const Piece& piece, std::size_t plain_bytes) {
  const Key key = key_of(piece);
  if (!queued_.empty() || !last_error_.empty() || cached_.contains(key) ||
      downloads_.contains(key)) {
    return;
  }
  std::size_t in_use = ahead_bytes_ + plain_bytes;
  const std::int64_t since_us = clock_.steady_us() - kInUseUs;
  for (const Cached& block : blocks_.by_use) {
    if (block.used_us == 0 || block.used_us < since_us) break;
    in_use += block.bytes;
  }
  if (in_use > blocks_.bytes_max / 2) return;
  request(piece).ahead_bytes = plain_bytes;
  ahead_bytes_ += plain_bytes;
}

bool FetchCache::is_worth_waiting_for(const Piece& piece) {
  if (recent_failure(key_of(piece)) != nullptr) return false;
  if (is_bucket_failing_) request(piece);
  return !is_bucket_failing_;
}

void FetchCache::start_downloads() {
  while (!queued_.empty() && (!idle_.empty() || threads_.size() < kThreads)) {
    const auto next = downloads_.find(queued_.front());
    queued_.pop_front();
    if (next == downloads_.end() || std::exchange(next->second.has_started, true)) continue;
    if (idle_.empty())
      idle_.push_back(threads_.emplace_back(loop_.make_worker("tier-fetch")).get());
    runtime::TaskRunner* const thread = idle_.back();
    idle_.pop_back();
    thread->post([this, thread, piece = next->second.piece, owner = lifetime_.watch()] {
      auto content = read_piece(bucket_, piece);
      loop_.post(
          owner.guard([this, thread, key = key_of(piece), content = std::move(content)]() mutable {
            idle_.push_back(thread);
            finish(key, std::move(content));
            start_downloads();
          }));
    });
  }
}

void FetchCache::insert(const Piece& piece, Content content) {
  if (cached_.contains(key_of(piece))) return;
  Shelf& shelf = shelf_of(piece);
  const std::size_t bytes = memory_of(content);
  while (!shelf.by_use.empty() && shelf.bytes + bytes > shelf.bytes_max) {
    shelf.bytes -= shelf.by_use.back().bytes;
    cached_.erase(shelf.by_use.back().key);
    shelf.by_use.pop_back();
  }
  shelf.bytes += bytes;
  shelf.by_use.push_front({key_of(piece), std::make_shared<const Content>(std::move(content)),
                           bytes, clock_.steady_us()});
  cached_.emplace(key_of(piece), shelf.by_use.begin());
}

void FetchCache::note_failure(const Key& key, const Error& error) {
  failures_.insert_or_assign(key, Failure{error, clock_.steady_us() + kFailureKeptUs});
  is_bucket_failing_ = error.code != ErrorCode::kCorrupt;
  last_error_ = error.message;
  last_error_us_ = clock_.steady_us();
  static RateLimit limit(10'000);
  kLog.error(limit, "offloaded messages cannot be read: {}", error.message);
}

void FetchCache::finish(const Key& key, Result<Content> content) {
  Download download = std::move(downloads_.extract(key).mapped());
  ahead_bytes_ -= download.ahead_bytes;
  Result<void> outcome;
  if (content) {
    insert(download.piece, *std::move(content));
    failures_.erase(key);
    is_bucket_failing_ = false;
    last_error_.clear();
  } else {
    note_failure(key, content.error());
    outcome = std::unexpected(content.error());
  }
  for (Done& done : download.waiters) done(outcome);
}

// A download that has started goes on, so a slow bucket still serves the next attempt.
void FetchCache::expire() {
  const std::int64_t now_us = clock_.steady_us();
  std::erase_if(failures_, [&](const auto& failure) { return failure.second.until_us < now_us; });
  if (now_us - last_error_us_ > kErrorShownUs) {
    last_error_.clear();
    is_bucket_failing_ = false;
  }
  std::vector<std::pair<Done, Error>> overdue;
  for (auto at = downloads_.begin(); at != downloads_.end();) {
    Download& download = at->second;
    if (now_us - download.asked_us < 1000 * kWaitMax.count()) {
      ++at;
      continue;
    }
    const Error error{
        ErrorCode::kTimeout,
        numbered(Cause::kBucketFails, fmt::format("the bucket has not delivered {} within {} ms",
                                                  download.piece.object, kWaitMax.count()))};
    note_failure(at->first, error);
    for (Done& done : std::exchange(download.waiters, {}))
      overdue.emplace_back(std::move(done), error);
    if (!download.has_started) ahead_bytes_ -= download.ahead_bytes;
    at = download.has_started ? std::next(at) : downloads_.erase(at);
  }
  for (auto& [done, error] : overdue) done(std::unexpected(error));
}

}  // namespace gantry::tier
