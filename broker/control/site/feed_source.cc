// SPDX-License-Identifier: Apache-2.0
#include "broker/control/site/feed_source.h"

#include <fmt/core.h>

#include "base/bytes.h"
#include "replog/log_repair.h"
#include "replog/site_role.h"
#include "storage/own_lineage.h"

namespace gantry::broker {
namespace {

// Sending in periods instead of at each commit keeps the primary's cost per record low.
constexpr std::chrono::milliseconds kFeedPeriod{20};
constexpr std::int64_t kFeedHeartbeatUs = 250'000;
constexpr std::int64_t kRangeBytes = 1 << 20;
constexpr std::size_t kPieceBytesMax = 2U << 20, kFeedRequestsMax = 64;

std::unexpected<Error> feed_ended() {
  return make_error(ErrorCode::kBusy, "the feed must be opened again");
}

// Returns the time of a term's first record, or 0 if that cannot be read.
std::int64_t read_term_time(const replog::Log& log, LogPosition at) {
  constexpr std::size_t kTermStartBytesMax = 1024;
  std::string bytes(kTermStartBytesMax, '\0');
  if (at < log.begin() || at >= log.end() || !log.peek(at, bytes)) return 0;
  if (load_be<std::uint32_t>(bytes.data() + 4) == protocol::kBlankMagic) {
    at = log.files().file_start(at) + log.file_bytes();
    if (!log.peek(at, bytes)) return 0;
  }
  const auto record = replog::verify_record(bytes, at, log.epochs());
  return record ? record->born_timestamp_ms : 0;
}

}  // namespace

std::vector<lineage::TermBegin> dated_terms(storage::StoreView& storage) {
  constexpr std::size_t kDatedTermsMax = 64;
  std::vector<lineage::TermBegin> terms = storage::known_terms(storage);
  for (lineage::TermBegin& term : std::span(terms).last(std::min(terms.size(), kDatedTermsMax))) {
    if (term.begun_ms == 0) term.begun_ms = read_term_time(storage.log(), term.start);
  }
  return terms;
}

std::int32_t FeedSource::level() const {
  return std::max(storage_.state().feature_level(), replog::SiteRole(storage_.replica()).level());
}

Result<protocol::OpenedFeed> FeedSource::compare(const protocol::OpenFeedHeader& header,
                                                 std::string_view membership,
                                                 bool& wants_snapshot) const {
  const replog::SiteRole role(storage_.replica());
  const replog::Log& log = storage_.log();
  const raft::Membership& own = storage_.replica().committed_membership();
  if (role.is_fenced() || own.origin.empty() || storage_.replica().core().given_up())
    return make_error(ErrorCode::kConflict, "this member has no log that a standby may copy");
  const auto theirs = decode_membership(membership);
  const auto terms = lineage::decode_terms(header.terms);
  if (!theirs || !terms || header.begin < 0 || header.end < header.begin)
    return make_error(ErrorCode::kInvalidArgument, "the description of the log is malformed");
  if (!theirs->origin.empty() && theirs->origin != own.origin)
    return make_error(ErrorCode::kConflict, "the logs belong to different broker sets");
  if (own.era().rank() < theirs->era().rank())
    return make_error(ErrorCode::kBusy, "the source is behind its follower");
  const auto ours = lineage::lineage_of(own, dated_terms(storage_), role.shared_end());
  const bool is_current = !storage_.raft().is_standby() || copied_.is_following;
  // A member that has stopped before its set's first era knows no origin.
  raft::Membership named = *theirs;
  named.origin = own.origin;
  const auto common_below = [&](std::int64_t end) {
    return common_prefix(ours, lineage::lineage_of(named, *terms, LogPosition(end)), is_current);
  };
  const auto common = GANTRY_TRY(common_below(header.end));
  // After a snapshot, the follower's state can lie beyond a fork that its log has not reached.
  if (header.applied > header.end && common.v == header.end) {
    const auto of_state = common_below(header.applied);
    wants_snapshot = wants_snapshot || (of_state && of_state->v < header.applied);
  }
  const std::int64_t begin = log.begin().v;
  return protocol::OpenedFeed{
      .common = common.v,
      .begin = begin,
      .kept = header.begin <= begin ? std::max(begin, common.v) : begin,
      .epochs = encode_epochs(log.epochs().starting_in(LogPosition(0), log.begin())),
      .level = level()};
}

void FeedSource::open(SessionId session, const protocol::OpenFeedHeader& header,
                      std::string_view membership, std::function<bool()> is_congested,
                      const Respond& respond) {
  feeds_.erase(session);
  bool wants_snapshot = header.wants_snapshot;
  const auto opened = compare(header, membership, wants_snapshot);
  if (!opened) return respond(std::unexpected(opened.error()));
  Feed feed{LogPosition(opened->common), storage_.replica().committed_membership(),
            std::move(is_congested)};
  if (!wants_snapshot && (opened->common < header.end || opened->common >= opened->begin))
    return add(session, std::move(feed), *opened, respond);
  storage_.checkpoints().provide_snapshot(
      LogPosition(std::max<std::int64_t>(opened->begin, 1)),
      lifetime_.guard(
          [this, session, feed = std::move(feed), opened = *opened, respond,
           generation = generation_](const Result<replog::SnapshotImagePtr>& image) mutable {
            if (!image) return respond(std::unexpected(image.error()));
            if (generation != generation_ ||
                feed.membership != storage_.replica().committed_membership() || feed.is_congested())
              return respond(feed_ended());
            feed.snapshot = *image;
            opened.level = level();
            opened.snapshot_bytes = feed.snapshot->id.size;
            opened.snapshot_checksum = feed.snapshot->id.checksum;
            add(session, std::move(feed), opened, respond);
          }));
}

void FeedSource::add(SessionId session, Feed feed, const protocol::OpenedFeed& opened,
                     const Respond& respond) {
  respond(response_with(opened, feed.membership.encode()));
  feeds_.insert_or_assign(session, std::move(feed));
  if (!timer_) timer_ = context_.loop.every(kFeedPeriod, [this] { send(); });
}

void FeedSource::read(SessionId session, Respond respond) {
  const auto feed = feeds_.find(session);
  if (feed == feeds_.end() || feed->second.requests.size() >= kFeedRequestsMax)
    return respond(feed_ended());
  feed->second.requests.push_back(std::move(respond));
}

void FeedSource::close_all() {
  ++generation_;
  reader_.reset();
  for (const auto& [session, feed] : std::exchange(feeds_, {})) {
    if (!feed.requests.empty()) feed.requests.front()(feed_ended());
  }
}

void FeedSource::send() {
  for (auto entry = feeds_.begin(); entry != feeds_.end();) {
    const auto sent = send(entry->second);
    if (!sent) entry->second.requests.front()(std::unexpected(sent.error()));
    entry = sent ? std::next(entry) : feeds_.erase(entry);
  }
  if (feeds_.empty()) timer_.reset();
}

Result<void> FeedSource::send(Feed& feed) {
  for (; !feed.requests.empty() && !feed.is_congested(); feed.requests.pop_front()) {
    if (!feed.unsent)
      GANTRY_TRY(feed.snapshot ? prepare_snapshot_piece(feed) : prepare_range(feed));
    if (!feed.unsent) break;
    if (std::string& body = feed.unsent->body; body.size() > kPieceBytesMax) {
      feed.requests.front()(remoting::body_response(body.substr(0, kPieceBytesMax)));
      body.erase(0, kPieceBytesMax);
    } else {
      feed.requests.front()(*std::move(feed.unsent));
      feed.unsent.reset();
    }
  }
  return {};
}

Result<void> FeedSource::prepare_snapshot_piece(Feed& feed) {
  auto piece = GANTRY_TRY(feed.snapshot->bytes.read(feed.snapshot_sent, kRangeBytes));
  feed.snapshot_sent += std::ssize(piece);
  if (!piece.empty()) feed.unsent = remoting::body_response(std::move(piece));
  return {};
}

// Whether the log of `membership` has branched off before the feed's position, as far as the
// memberships tell. If they cannot, the follower opens a new feed, and the terms decide.
bool FeedSource::has_left(const Feed& feed, const raft::Membership& membership) {
  return lineage::relate(lineage::lineage_of(membership, {}, feed.next),
                         lineage::lineage_of(feed.membership, {}, feed.next))
             .shared < feed.next;
}

Result<void> FeedSource::prepare_range(Feed& feed) {
  const replog::SiteRole role(storage_.replica());
  const replog::Log& log = storage_.log();
  const raft::Membership& membership = storage_.replica().committed_membership();
  if (role.is_fenced() || storage_.replica().core().given_up() || feed.next < log.begin() ||
      (feed.membership != membership && has_left(feed, membership)))
    return feed_ended();
  const LogPosition from = feed.next, end = role.shared_end();
  std::string bytes;
  feed.next = collect(from, end, bytes);
  if (feed.next == from && storage_.raft().is_standby() &&
      storage_.log_repair().is_damaged(from, from + 1))
    return make_error(ErrorCode::kCorrupt, "this standby member's log is corrupt");
  const std::int64_t now_us = context_.clock.steady_us();
  if (feed.next == from && feed.membership == membership && now_us < feed.heartbeat_us) return {};
  feed.heartbeat_us = now_us + kFeedHeartbeatUs;
  Freshness fresh{end, storage_.leading() ? context_.clock.wall_ms() : 0};
  if (storage_.raft().is_standby()) fresh = copied_;
  protocol::FeedRange range{.from = from.v,
                            .to = feed.next.v,
                            .epochs = encode_epochs(log.epochs().starting_in(from, feed.next)),
                            .level = level(),
                            .end = std::max(end, fresh.primary_end).v,
                            .as_of_ms = feed.next == end ? fresh.as_of_ms : 0};
  if (feed.membership != membership) range.membership = (feed.membership = membership).encode();
  feed.unsent = response_with(range, std::move(bytes));
  return {};
}

// Copies whole records from [from, end), and returns their end. If they are not in memory, it
// returns `from` and loads them.
LogPosition FeedSource::collect(LogPosition from, LogPosition end, std::string& bytes) {
  const replog::Log& log = storage_.log();
  if (from >= end || end.v % log.file_bytes() == 0) return from;  // a range never ends with padding
  if (!reader_) {
    reader_ = std::make_unique<replog::CatchUpReader>(
        context_.loop, log.files(), context_.clock,
        replog::CatchUpReader::Options{.range_bytes = kRangeBytes});
    reader_->on_unreadable = [this](LogPosition at) {
      storage_.log_repair().report_damage(at, at + 1);
    };
  }
  std::vector<io::Slice> slices;
  LogPosition to = from;
  if (const auto cached = log.bound_in_memory(from, kRangeBytes)) {
    to = std::min(*cached, end);
    log.collect(from, to, slices);
  } else if (const auto loaded = reader_->bound(from)) {
    to = *loaded;
    reader_->collect(from, to, slices);
  } else {
    reader_->fetch(from, end, log.epochs(), [this] { send(); });
  }
  bytes.reserve(static_cast<std::size_t>(std::min(to - from, kRangeBytes)));
  for (const io::Slice& slice : slices)
    bytes.append(static_cast<const char*>(slice.data), slice.size);
  return to;
}

}  // namespace gantry::broker
