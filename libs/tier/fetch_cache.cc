// SPDX-License-Identifier: Apache-2.0
#include "tier/fetch_cache.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "errors/cause.h"
#include "logging/log.h"

namespace gantry::tier {
namespace {

constexpr Logger kLog("tier");
constexpr std::chrono::milliseconds kExpiryPeriod{250};
constexpr std::int64_t kFailureKeptUs = 1'000'000, kErrorShownUs = 120'000'000;
// A hanging request must be noticed before the downloads queued after it time out.
constexpr std::chrono::milliseconds kRequestTimeMax = FetchCache::kWaitMax - 2 * kExpiryPeriod;
constexpr std::int64_t kSlowRequestUs = 1'000'000;
constexpr std::int64_t kTransferBytesMin = 4 << 20, kTransferBytesMax = 32 << 20;
// The allocator maps larger buffers anew each time.
constexpr std::int64_t kRequestBytesMax = 1'000'000;
// The largest gap between two pieces that one request covers. It is larger if threads are scarce.
constexpr std::int64_t kGapBytes = 4 << 10, kGapBytesIfBusy = 128 << 10;
constexpr std::size_t kPiecesPerRequest = 256, kQueuedAheadMax = 4096;

std::int64_t end_of(const Piece& piece) { return piece.extent.at + piece.extent.bytes; }
std::int64_t span_of(const std::vector<Piece>& pieces) {
  return end_of(pieces.back()) - pieces.front().extent.at;
}

}  // namespace

std::size_t FetchCache::threads_for(std::size_t bytes_max) {
  return std::clamp<std::size_t>(bytes_max / (8 << 20), 8, 32);
}

FetchCache::FetchCache(runtime::Loop& loop, const Clock& clock, bucket::Bucket& bucket,
                       std::size_t bytes_max)
    : loop_(loop),
      clock_(clock),
      bucket_(bucket),
      threads_max_(threads_for(bytes_max)),
      store_(clock, bytes_max),
      windows_(store_.block_bytes_max() / 2),
      transfer_bytes_max_(kTransferBytesMin) {}

FetchCache::~FetchCache() { lifetime_.end(); }

void FetchCache::release(const Piece& piece) {
  store_.release(piece);
  if (!downloads_.empty()) start_soon();
}

const Error* FetchCache::recent_failure(const PieceKey& key) const {
  const auto found = failures_.find(key);
  return found == failures_.end() ? nullptr : &found->second.error;
}

void FetchCache::enqueue(Download& download) {
  std::list<Download*>& queue = queued_[download.priority];
  download.place = queue.insert(queue.end(), &download);
  start_soon();
}

FetchCache::Download& FetchCache::request(const Piece& piece, bool is_ahead) {
  if (!timer_) timer_ = loop_.every(kExpiryPeriod, [this] { expire(); });
  const auto [at, is_new] = downloads_.try_emplace(key_of(piece), Download{.piece = piece});
  Download& download = at->second;
  if (is_new) {
    asked_bytes_ += piece.record_bytes;
  } else if (is_ahead || download.priority != kAhead || download.started_us) {
    return download;
  } else {
    queued_[kAhead].erase(download.place);
  }
  download.priority = is_ahead ? kAhead : piece.kind == Piece::Kind::kRecords ? kBlock : kPage;
  download.asked_us = clock_.steady_us();
  enqueue(download);
  return download;
}

void FetchCache::fetch(const Piece& piece, Done done) {
  Result<void> outcome;
  if (const Error* const error = recent_failure(key_of(piece))) {
    outcome = std::unexpected(*error);
  } else if (!store_.use(piece)) {
    return request(piece, false).waiters.push_back(std::move(done));
  }
  loop_.post(lifetime_.guard([outcome, done = std::move(done)]() mutable { done(outcome); }));
}

bool FetchCache::read_ahead(const Piece& piece) {
  const PieceKey key = key_of(piece);
  if (store_.contains(key) || downloads_.contains(key)) return true;
  if (is_bucket_failing_ || failures_.contains(key) || queued_[kAhead].size() >= kQueuedAheadMax ||
      store_.needed_bytes() + asked_bytes_ + piece.record_bytes >
          store_.block_bytes_max() / 4 * 3) {
    return false;
  }
  request(piece, true);
  return true;
}

bool FetchCache::is_worth_waiting_for(const Piece& piece) {
  if (recent_failure(key_of(piece)) != nullptr) return false;
  if (is_bucket_failing_) request(piece, true);
  return !is_bucket_failing_;
}

// Deferred, so that the downloads of one loop iteration can share requests.
void FetchCache::start_soon() {
  if (std::exchange(is_start_posted_, true)) return;
  loop_.post(lifetime_.guard([this] {
    is_start_posted_ = false;
    start_downloads();
  }));
}

// With more queues than the cache has blocks, readers take turns instead of evicting each other's
// blocks. This does not apply if only one reader is waiting.
bool FetchCache::has_capacity_for(const Piece& piece) const {
  return piece.record_bytes == 0 || (started_bytes_ == 0 && queued_[kBlock].size() == 1) ||
         store_.needed_bytes() + started_bytes_ + piece.record_bytes <=
             store_.block_bytes_max() / 8 * 7;
}

std::vector<Piece> FetchCache::take_with_neighbours(Download& first) {
  const std::int64_t gap_max = downloads_.size() > threads_max_ ? kGapBytesIfBusy : kGapBytes;
  std::vector<Piece> pieces;
  std::int64_t begin = first.piece.extent.at, end = begin;
  const auto take = [&](Download& download) {
    queued_[download.priority].erase(download.place);
    download.started_us = clock_.steady_us();
    started_bytes_ += download.piece.record_bytes;
    begin = std::min(begin, download.piece.extent.at);
    end = std::max(end, end_of(download.piece));
    pieces.push_back(download.piece);
  };
  const auto fits = [&](const Download& download) {
    const Piece& piece = download.piece;
    const std::int64_t bytes = std::max(end, end_of(piece)) - std::min(begin, piece.extent.at);
    return !first.is_alone && !download.is_alone && !download.started_us &&
           piece.object == first.piece.object &&
           bytes <= std::min(kRequestBytesMax, end - begin + gap_max + piece.extent.bytes) &&
           pieces.size() < kPiecesPerRequest && has_capacity_for(piece);
  };
  take(first);
  const auto at = downloads_.find(key_of(first.piece));
  for (auto next = std::next(at); next != downloads_.end() && fits(next->second); ++next)
    take(next->second);
  for (auto next = std::reverse_iterator(at); next != downloads_.rend() && fits(next->second);
       ++next)
    take(next->second);
  std::ranges::sort(pieces, {}, [](const Piece& piece) { return piece.extent.at; });
  return pieces;
}

void FetchCache::start_downloads() {
  while (transfer_bytes_ < transfer_bytes_max_) {
    const auto queue = std::ranges::find_if(queued_, [](const auto& q) { return !q.empty(); });
    if (queue == queued_.end()) return;
    Download& next = *queue->front();
    // Reading ahead leaves a thread for readers that wait.
    const std::size_t spare = threads_max_ - threads_.size() + idle_.size();
    if (spare <= (next.priority == kAhead ? 1U : 0U)) return;
    if (next.priority != kPage && !has_capacity_for(next.piece)) return;
    if (idle_.empty())
      idle_.push_back(threads_.emplace_back(loop_.make_worker("tier-fetch")).get());
    runtime::TaskRunner* const thread = idle_.back();
    idle_.pop_back();
    std::vector<Piece> taken = take_with_neighbours(next);
    transfer_bytes_ += span_of(taken);
    thread->post([this, thread, pieces = std::move(taken), owner = lifetime_.watch()]() mutable {
      auto contents = read_pieces(bucket_, pieces);
      loop_.post(owner.guard(
          [this, thread, pieces = std::move(pieces), contents = std::move(contents)]() mutable {
            idle_.push_back(thread);
            finish_request(pieces, std::move(contents));
            start_soon();
          }));
    });
  }
}

void FetchCache::finish_request(const std::vector<Piece>& pieces, Result<Contents> contents) {
  const bool was_slow =
      clock_.steady_us() - *downloads_.at(key_of(pieces.front())).started_us > kSlowRequestUs;
  transfer_bytes_ -= span_of(pieces);
  transfer_bytes_max_ =
      std::clamp(was_slow ? transfer_bytes_max_ / 2 : transfer_bytes_max_ + span_of(pieces),
                 kTransferBytesMin, kTransferBytesMax);
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    const PieceKey key = key_of(pieces[i]);
    started_bytes_ -= pieces[i].record_bytes;
    if (contents) {
      finish(key, std::move((*contents)[i]));
    } else if (contents.error().code != ErrorCode::kCorrupt || i + 1 == pieces.size()) {
      finish(key, std::unexpected(contents.error()));
    } else {  // a truncated object may still have this piece
      Download& download = downloads_.at(key);
      download.is_alone = true;
      download.started_us.reset();
      enqueue(download);
    }
  }
}

void FetchCache::note_failure(const PieceKey& key, const Error& error) {
  failures_.insert_or_assign(key, Failure{error, clock_.steady_us() + kFailureKeptUs});
  is_bucket_failing_ = error.code != ErrorCode::kCorrupt;
  last_error_ = error.message;
  last_error_us_ = clock_.steady_us();
  static RateLimit limit(10'000);
  kLog.error(limit, "offloaded messages cannot be read: {}", error.message);
}

void FetchCache::finish(const PieceKey& key, Result<Content> content) {
  Download download = std::move(downloads_.extract(key).mapped());
  asked_bytes_ -= download.piece.record_bytes;
  Result<void> outcome;
  if (content) {
    if (!store_.contains(key))
      store_.insert(download.piece, *std::move(content), download.waiters.empty());
    failures_.erase(key);
    is_bucket_failing_ = false;
    last_error_.clear();
  } else {
    note_failure(key, content.error());
    outcome = std::unexpected(content.error());
  }
  for (Done& done : download.waiters) done(outcome);
}

// A started download continues, so that a slow bucket still serves the next attempt.
void FetchCache::expire() {
  const std::int64_t now_us = clock_.steady_us();
  std::erase_if(failures_, [&](const auto& failure) { return failure.second.until_us < now_us; });
  if (now_us - last_error_us_ > kErrorShownUs) {
    last_error_.clear();
    is_bucket_failing_ = false;
  }
  store_.age();
  windows_.age(now_us);
  for (const auto& [key, download] : downloads_) {
    if (now_us - download.started_us.value_or(now_us) < 1000 * kRequestTimeMax.count()) continue;
    note_failure(key, {ErrorCode::kTimeout,
                       numbered(Cause::kBucketFails,
                                fmt::format("the bucket has not delivered {} within {} ms",
                                            download.piece.object, kRequestTimeMax.count()))});
  }
  std::vector<std::pair<Done, Error>> overdue;
  for (auto at = downloads_.begin(); at != downloads_.end();) {
    const auto current = at++;
    Download& download = current->second;
    if (now_us - download.asked_us < 1000 * kWaitMax.count() ||
        (download.started_us && !is_bucket_failing_))
      continue;
    // A long wait in this queue does not mean that the bucket is failing.
    const Error error =
        is_bucket_failing_
            ? Error{ErrorCode::kTimeout, last_error_}
            : Error{ErrorCode::kBusy,
                    numbered(Cause::kBusy, "too many offloaded messages are being read")};
    for (Done& done : std::exchange(download.waiters, {}))
      overdue.emplace_back(std::move(done), error);
    if (download.started_us) continue;
    asked_bytes_ -= download.piece.record_bytes;
    queued_[download.priority].erase(download.place);
    downloads_.erase(current);
  }
  // Slow readers that fill the cache must not stop all others.
  if (started_bytes_ == 0 && !queued_[kBlock].empty()) {
    queued_[kBlock].front()->priority = kPage;
    queued_[kPage].splice(queued_[kPage].end(), queued_[kBlock], queued_[kBlock].begin());
  }
  start_downloads();
  for (auto& [done, error] : overdue) done(std::unexpected(error));
}

}  // namespace gantry::tier
