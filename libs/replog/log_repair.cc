// SPDX-License-Identifier: Apache-2.0
#include "replog/log_repair.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/rare_branch.h"
#include "logging/log.h"
#include "replog/replica.h"

namespace gantry::replog {
namespace {

constexpr Logger kLog("repair");
constexpr std::chrono::milliseconds kRepairPeriod{500};
constexpr std::int64_t kRequestAgainUs = 1'000'000, kCheckAgainUs = 10'000'000,
                       kTransferAgainUs = 60'000'000;
// Further reports and ranges are dropped. Their readers wait, and report them again.
constexpr std::size_t kSuspectsMax = 64, kDamagedRangesMax = 100'000;
constexpr const char* kOtherSite = "the other site";  // in place of a member's id

}  // namespace

LogRepair::LogRepair(Replica& replica, PeerTransport& transport, Clock& clock)
    : replica_(replica), log_(replica.log()), transport_(transport), clock_(clock) {
  log_.set_repair(this);
}

LogRepair::~LogRepair() {
  log_.set_repair(nullptr);
  lifetime_.end();
}

runtime::TaskRunner& LogRepair::worker() {
  if (!worker_) worker_ = log_.loop().make_worker("repair");
  return *worker_;
}

// Runs `work` on the worker with the file of `position`, then `then` on the shard.
template <class Work, class Then>
void LogRepair::run(LogPosition position, Work work, Then then) {
  worker().post([&loop = log_.loop(), file = CommittedLog(log_, position, position + 1),
                 work = std::move(work), then = lifetime_.guard(std::move(then))]() mutable {
    loop.post([result = work(file), then = std::move(then)]() mutable { then(result); });
  });
}

bool LogRepair::any_in(LogPosition from, LogPosition to, const auto& predicate) const {
  for (auto at = damage_.upper_bound(from); at != damage_.end() && at->second.from < to; ++at) {
    if (predicate(at->second)) return true;
  }
  return false;
}

void LogRepair::report_damage(LogPosition from, LogPosition to) {
  const bool was_idle = suspects_.empty();
  to = std::min(to, log_.committed());
  for (from = std::max(from, log_.begin()); from < to && suspects_.size() < kSuspectsMax;) {
    const Range range{from, std::min(to, log_.files().file_start(from) + log_.file_bytes())};
    const auto known = damage_.lower_bound(range.second);
    if ((known == damage_.end() || known->second.from > from) && !checked_.contains(range) &&
        std::ranges::count(suspects_, range) == 0) {
      suspects_.push_back(range);
    }
    from = range.second;
  }
  if (was_idle) check_next();
}

void LogRepair::check_next() {
  std::erase_if(suspects_, [&](const Range& range) {
    const auto known = damage_.lower_bound(range.second);
    return range.first < log_.begin() || range.second > log_.committed() ||
           (known != damage_.end() && known->second.from <= range.first);
  });
  if (suspects_.empty()) return;
  if (!timer_) timer_ = log_.loop().every(kRepairPeriod, [this] { step(); });
  const Range range = suspects_.front();
  run(
      range.first,
      [range](const CommittedLog& file) { return file.find_damage(range.first, range.second); },
      [this, range](const std::vector<DamagedRange>& found) {
        for (const DamagedRange& damaged : found) add(damaged);
        if (damage_.size() < kDamagedRangesMax) checked_[range] = clock_.steady_us();
        suspects_.erase(suspects_.begin());
        check_next();
        step();
      });
}

void LogRepair::add(const DamagedRange& range) {
  const auto known = damage_.find(range.to);
  if (known != damage_.end() && known->second.from == range.from) return;
  if (damage_.size() >= kDamagedRangesMax) return;
  kLog.warn("the log is corrupt from={} to={} reason={}", range.from.v, range.to.v, range.reason);
  remove(range.from, range.to);
  damage_[range.to] = {range.from, {{log_.member_uuid(), clock_.steady_us()}}};
}

void LogRepair::remove(LogPosition from, LogPosition to) {
  for (auto at = damage_.upper_bound(from); at != damage_.end() && at->second.from < to;) {
    if (at->second.from < from) damage_[from] = at->second;
    at->second.from = to;
    if (at->first <= to) at = damage_.erase(at);
  }
}

void LogRepair::step() {
  remove(LogPosition(0), log_.begin());
  remove(log_.committed(), LogPosition(INT64_MAX));  // after a snapshot was installed
  const std::int64_t expired_us = clock_.steady_us() - kCheckAgainUs;
  std::erase_if(checked_, [&](const auto& entry) { return entry.second < expired_us; });
  if (damage_.empty()) {
    write_error_.clear();
    sources_.clear();
  } else if (!is_writing_) {
    // This member is asked too, because a read error may have been transient.
    for (const raft::Member& member : replica_.core().membership().members) ask(member.id);
    if (ask_other_site) ask(kOtherSite);
  }
}

// The ranges take turns, so that an unanswered request does not hold up the others.
void LogRepair::ask(const raft::MemberId& member) {
  const std::int64_t now_us = clock_.steady_us();
  Source& source = sources_[member];
  if (now_us < source.next_request_us) return;
  const auto is_due = [&](const auto& entry) {
    const auto said = entry.second.lacking.find(member);
    return said == entry.second.lacking.end() || now_us - said->second > kCheckAgainUs;
  };
  auto next = std::find_if(damage_.upper_bound(source.asked_to), damage_.end(), is_due);
  if (next == damage_.end()) next = std::ranges::find_if(damage_, is_due);
  if (next == damage_.end()) return;
  source = {next->first, now_us + kRequestAgainUs};
  if (member == kOtherSite) return ask_other_site(next->second.from, next->first);
  send(member, {RepairMessage::Kind::kRequest, next->second.from, next->first});
}

void LogRepair::send(const raft::MemberId& to, const RepairMessage& message,
                     std::string_view bytes) {
  if (to != log_.member_uuid()) return transport_.send_repair(to, message, bytes);
  log_.loop().post(lifetime_.guard(
      [this, message, body = std::string(bytes)] { receive(log_.member_uuid(), message, body); }));
}

void LogRepair::receive(const raft::MemberId& sender, const RepairMessage& message,
                        std::string_view bytes) {
  using enum RepairMessage::Kind;
  if (replica_.core().membership().find(sender) == nullptr) return;
  if (message.kind == kRequest) return serve(sender, message.from, message.to);
  if (message.kind == kRecords)
    return write(sender, {message.from, message.to, std::string(bytes)});
  note_lack(sender, message);
}

void LogRepair::take_site_copy(CommittedLog::Records copy) {
  if (copy.bytes.empty())
    return note_lack(kOtherSite, {RepairMessage::Kind::kNoCopy, copy.from, copy.to});
  write(kOtherSite, std::move(copy));
}

void LogRepair::note_lack(const raft::MemberId& source, const RepairMessage& message) {
  const auto found = damage_.find(message.to);
  if (found == damage_.end() || found->second.from != message.from) return;
  Damage& damage = found->second;
  const bool is_new = damage.lacking.insert_or_assign(source, clock_.steady_us()).second;
  damage.is_trimmed_elsewhere |= message.kind == RepairMessage::Kind::kTrimmed;
  if (is_new && !awaited(damage)) {
    kLog.warn("no member has a copy of the log from={} to={}", message.from.v, message.to.v);
  }
  sources_[source].next_request_us = 0;
  step();
}

void LogRepair::read_copy(LogPosition from, LogPosition to,
                          const std::function<void(const CommittedLog::Records&)>& done) {
  if (from < log_.begin() || from >= log_.committed()) return done({from, from, {}});
  run(
      from, [from, to](const CommittedLog& file) { return file.first_records(from, to); },
      [this, from, done](const CommittedLog::Records& found) {
        if (found.from != from) report_damage(from, from + 1);
        done(found);
      });
}

void LogRepair::serve(const raft::MemberId& member, LogPosition from, LogPosition to) {
  using enum RepairMessage::Kind;
  if (from < log_.begin()) return send(member, {kTrimmed, from, to});
  if (from >= log_.end()) return send(member, {kNoCopy, from, to});
  // Uncommitted bytes may differ from those that the member needs. It will retry.
  const bool knows_all = std::min(to, log_.end()) <= log_.committed();
  if (from >= log_.committed() || !serving_.insert(member).second) return;
  read_copy(from, to, [this, member, from, to, knows_all](const CommittedLog::Records& found) {
    serving_.erase(member);
    if (!found.bytes.empty()) return send(member, {kRecords, found.from, found.to}, found.bytes);
    if (knows_all) send(member, {kNoCopy, from, to});
  });
}

void LogRepair::write(const raft::MemberId& source, CommittedLog::Records records) {
  const LogPosition from = records.from, to = records.to;
  bool is_needed = false;
  for (auto at = damage_.upper_bound(from); at != damage_.end() && at->second.from < to; ++at) {
    at->second.lacking.erase(source);
    is_needed = true;
  }
  if (!is_needed || from < log_.begin() || std::exchange(is_writing_, true)) return;
  run(
      from,
      [records = std::move(records)](const CommittedLog& file) { return file.overwrite(records); },
      [this, source, from, to](const Result<void>& written) {
        is_writing_ = false;
        write_error_ = written ? "" : written.error().message;
        if (!written) {
          static RateLimit limit(10'000);
          kLog.warn(limit, "repairing the log at {} failed: {}", from.v, write_error_);
          if (written.error().code != ErrorCode::kCorrupt) transfer_leadership();
          return;
        }
        kLog.warn("the log is repaired from={} to={} source={}", from.v, to.v, source);
        note_rare<"a corrupt record is repaired">();
        ++repairs_;
        remove(from, to);
        checked_.clear();
        log_.forget_cached(from, to);
        sources_[source].next_request_us = 0;
        step();
      });
}

void LogRepair::transfer_leadership() {
  if (!replica_.accepting() || clock_.steady_us() < next_transfer_us_) return;
  if (!replica_.transfer({})) return;
  next_transfer_us_ = clock_.steady_us() + kTransferAgainUs;
  kLog.warn("transferring leadership, because this member's disk cannot be repaired");
}

std::optional<std::string_view> LogRepair::awaited(const Damage& damage) const {
  const auto& members = replica_.core().membership().members;
  const auto found = std::ranges::find_if(
      members, [&](const raft::Member& member) { return !damage.lacking.contains(member.id); });
  if (found != members.end()) return found->address;
  // Only the primary may declare a record lost.
  if (replica_.is_standby() || (ask_other_site && !damage.lacking.contains(kOtherSite)))
    return kOtherSite;
  return std::nullopt;
}

bool LogRepair::is_pending(LogPosition from, LogPosition to) const {
  // A single broker also waits for the check, after which its consumers may read from the bucket.
  const auto overlaps = [&](const Range& range) { return range.first < to && from < range.second; };
  if (std::ranges::any_of(suspects_, overlaps) ||
      (suspects_.size() == kSuspectsMax && !checked_.contains({from, to}))) {
    return true;
  }
  // A range that others have trimmed is soon trimmed here, and may then be read from the bucket.
  return any_in(from, to, [&](const Damage& damage) {
    return !damage.is_accepted && (damage.is_trimmed_elsewhere || awaited(damage));
  });
}

bool LogRepair::is_damaged(LogPosition from, LogPosition to) const {
  return any_in(from, to, [](const Damage& damage) { return !damage.is_accepted; });
}

bool LogRepair::blocks_readers(LogPosition from, LogPosition to) const {
  return is_pending(from, to) || (is_damaged(from, to) && needs_consent());
}

bool LogRepair::has_accepted_loss(LogPosition from, LogPosition to) const {
  return any_in(from, to, [](const Damage& damage) { return damage.is_accepted; });
}

std::size_t LogRepair::accept_loss() {
  std::size_t count = 0;
  for (auto& [to, damage] : damage_) {
    if (damage.is_accepted || awaited(damage)) continue;
    kLog.warn("an operator has accepted the loss of the log from={} to={}", damage.from.v, to.v);
    damage.is_accepted = true;
    ++count;
  }
  return count;
}

std::vector<DamagedRange> LogRepair::accepted_losses() const {
  std::vector<DamagedRange> ranges;
  for (const auto& [to, damage] : damage_) {
    if (damage.is_accepted) ranges.push_back({damage.from, to, {}});
  }
  return ranges;
}

std::int64_t LogRepair::damaged_bytes() const {
  std::int64_t bytes = 0;
  for (const auto& [to, damage] : damage_) bytes += damage.is_accepted ? 0 : to - damage.from;
  return bytes;
}

std::string LogRepair::problem() const {
  const auto first =
      std::ranges::find_if(damage_, [](const auto& entry) { return !entry.second.is_accepted; });
  if (first == damage_.end()) return {};
  const std::string what = fmt::format("{} bytes of the log are corrupt, the first from {} to {}",
                                       damaged_bytes(), first->second.from.v, first->first.v);
  const auto source = awaited(first->second);
  if (!source) {
    return what + ", and no member has a copy" +
           (ask_other_site ? "; if the standby is not following, it may still have one" : "");
  }
  if (*source == kOtherSite && first->second.lacking.contains(kOtherSite))
    return what + ", and the other site has no copy";
  if (!write_error_.empty()) return fmt::format("{}, and the repair fails: {}", what, write_error_);
  return fmt::format("{}; waiting for a copy from {}, which may be down or need an upgrade", what,
                     *source);
}

}  // namespace gantry::replog
