// SPDX-License-Identifier: Apache-2.0
#include "broker/control/site/feed_source.h"

#include <fmt/core.h>

#include "base/bytes.h"
#include "replog/log_repair.h"
#include "replog/site_role.h"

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

// Maps the starts of the latest terms to their store times. Omits those that cannot be read.
std::map<LogPosition, std::int64_t> read_term_starts(const replog::Log& log) {
  constexpr std::size_t kTermsMax = 64, kTermStartBytesMax = 1024;
  std::map<LogPosition, std::int64_t> times;
  const auto epochs = log.epochs().all();
  for (const raft::Epoch& epoch : epochs.last(std::min(epochs.size(), kTermsMax))) {
    std::string bytes(kTermStartBytesMax, '\0');
    LogPosition at = epoch.start;
    if (at < log.begin() || !log.peek(at, bytes)) continue;
    if (load_be<std::uint32_t>(bytes.data() + 4) == protocol::kBlankMagic) {
      at = log.files().file_start(at) + log.file_bytes();
      if (!log.peek(at, bytes)) continue;
    }
    if (const auto record = replog::verify_record(bytes, at, log.epochs()))
      times[epoch.start] = record->store_timestamp_ms;
  }
  return times;
}

// A primary that restarts from an older copy of its store uses term numbers a second time. Returns
// the start of the first such term below `end`, or else the highest position.
LogPosition first_reused_term(const replog::Log& log, LogPosition end, std::string_view theirs) {
  for (const auto& [start, ms] : read_term_starts(log)) {
    if (start < end && theirs.contains(fmt::format(";{}:", start.v)) &&
        !theirs.contains(fmt::format(";{}:{};", start.v, ms)))
      return start;
  }
  return LogPosition(INT64_MAX);
}

}  // namespace

std::string describe_term_starts(const replog::Log& log) {
  std::string text = ";";
  for (const auto& [start, ms] : read_term_starts(log)) text += fmt::format("{}:{};", start.v, ms);
  return text;
}

std::int32_t FeedSource::level() const {
  return std::max(storage_.state().feature_level(), replog::SiteRole(storage_.replica()).level());
}

Result<protocol::OpenedFeed> FeedSource::compare(const protocol::OpenFeedHeader& header,
                                                 std::string_view lineage) const {
  const replog::SiteRole role(storage_.replica());
  const replog::Log& log = storage_.log();
  const raft::Membership& own = storage_.replica().lineage();
  if (role.is_fenced() || own.origin.empty() || storage_.replica().core().given_up())
    return make_error(ErrorCode::kConflict, "this member has no log that a standby may copy");
  const auto theirs = decode_lineage(lineage);
  const auto epochs = decode_epochs(header.epochs);
  if (!theirs || !epochs || header.begin < 0 || header.end < header.begin)
    return make_error(ErrorCode::kInvalidArgument, "the description of the log is malformed");
  const bool is_current = !storage_.raft().is_standby() || copied_.is_following;
  const LogPosition end(header.end),
      reused = first_reused_term(log, role.shared_end(), header.term_starts);
  if (reused < end && !is_current) return feed_ended();
  const auto common =
      common_prefix({own, log.epochs().all(), log.begin(), role.shared_end(), is_current},
                    {*theirs, *epochs, LogPosition(header.begin), std::min(end, reused)});
  if (!common) return std::unexpected(common.error());
  const std::int64_t begin = log.begin().v;
  return protocol::OpenedFeed{
      .common = common->v,
      .begin = begin,
      .kept = header.begin <= begin ? std::max(begin, common->v) : begin,
      .epochs = encode_epochs(log.epochs().starting_in(LogPosition(0), log.begin())),
      .level = level()};
}

void FeedSource::open(SessionId session, const protocol::OpenFeedHeader& header,
                      std::string_view lineage, std::function<bool()> is_congested,
                      const Respond& respond) {
  feeds_.erase(session);
  const auto opened = compare(header, lineage);
  if (!opened) return respond(std::unexpected(opened.error()));
  Feed feed{LogPosition(opened->common), storage_.replica().lineage(), std::move(is_congested)};
  if (!header.wants_snapshot && (opened->common < header.end || opened->common >= opened->begin))
    return add(session, std::move(feed), *opened, respond);
  storage_.checkpoints().provide_snapshot(
      LogPosition(std::max<std::int64_t>(opened->begin, 1)),
      lifetime_.guard(
          [this, session, feed = std::move(feed), opened = *opened, respond,
           generation = generation_](const Result<replog::SnapshotImagePtr>& image) mutable {
            if (!image) return respond(std::unexpected(image.error()));
            if (generation != generation_ || feed.lineage != storage_.replica().lineage() ||
                feed.is_congested())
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
  respond(response_with(opened, feed.lineage.encode()));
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
  auto piece = feed.snapshot->bytes.read(feed.snapshot_sent, kRangeBytes);
  if (!piece) return std::unexpected(piece.error());
  feed.snapshot_sent += std::ssize(*piece);
  if (!piece->empty()) feed.unsent = remoting::body_response(*std::move(piece));
  return {};
}

Result<void> FeedSource::prepare_range(Feed& feed) {
  const replog::SiteRole role(storage_.replica());
  const replog::Log& log = storage_.log();
  const raft::Membership& lineage = storage_.replica().lineage();
  if (role.is_fenced() || storage_.replica().core().given_up() || feed.next < log.begin() ||
      feed.next > raft::fork_between(feed.lineage, lineage))
    return feed_ended();
  const LogPosition from = feed.next, end = role.shared_end();
  std::string bytes;
  feed.next = collect(from, end, bytes);
  if (feed.next == from && storage_.raft().is_standby() &&
      storage_.log_repair().is_damaged(from, from + 1))
    return make_error(ErrorCode::kCorrupt, "this standby member's log is corrupt");
  const std::int64_t now_us = context_.clock.steady_us();
  if (feed.next == from && feed.lineage == lineage && now_us < feed.heartbeat_us) return {};
  feed.heartbeat_us = now_us + kFeedHeartbeatUs;
  Freshness fresh{end, storage_.leading() ? context_.clock.wall_ms() : 0};
  if (storage_.raft().is_standby()) fresh = copied_;
  protocol::FeedRange range{.from = from.v,
                            .to = feed.next.v,
                            .epochs = encode_epochs(log.epochs().starting_in(from, feed.next)),
                            .level = level(),
                            .end = std::max(end, fresh.primary_end).v,
                            .as_of_ms = feed.next == end ? fresh.as_of_ms : 0};
  if (feed.lineage != lineage) range.lineage = (feed.lineage = lineage).encode();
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
