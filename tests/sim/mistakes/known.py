# SPDX-License-Identifier: Apache-2.0
"""Mistakes that a replicated log can have: what each is called, its file, what stands there once, and what
the mistake puts there instead."""
from typing import NamedTuple


class Mistake(NamedTuple):
    name: str
    file: str
    right: str
    wrong: str
    generation: int | None = None  # of the seeds; by default the newest
    guard: "Mistake | None" = None  # a second check that would hide the mistake, and is removed with it


LEADING, ELECTION = "libs/raft/leading.cc", "libs/raft/election.cc"
FOLLOWING, QUORUM = "libs/raft/following.cc", "libs/raft/quorum.cc"
TIERED, RETRIES = 101, 102

MISTAKES = [
    Mistake("a prior term is committed by counting", LEADING,
            "if (position <= commit_ || position <= term_start_) return;",
            "if (position <= commit_) return;"),
    Mistake("a lost page cache is not noticed", "libs/replog/log_start.cc",
            "if (scan.end >= *marked_end_) return {};",
            "if (marked_end_) return {};"),
    Mistake("the vote is not on the disk", ELECTION,
            "    hard_.voted_for = message.from;\n    save_hard_state();\n",
            "    hard_.voted_for = message.from;\n"),
    Mistake("a vote is given twice in a term", ELECTION,
            "const bool free = hard_.voted_for.empty() || hard_.voted_for == message.from;",
            "const bool free = true;"),
    Mistake("votes skip the comparison of the logs", ELECTION,
            "up_to_date = request.log >= log_end();",
            "up_to_date = true;"),
    Mistake("the term before an append is not compared", FOLLOWING,
            "from > end_ || epochs_.term_before(from) != append.term_before",
            "from > end_"),
    Mistake("a follower reports what is written beyond what matches", FOLLOWING,
            "answer.written = std::min(matched_, written_);\n"
            "  answer.durable = std::min(matched_, std::min(written_, durable_));",
            "answer.matched = end_;\n"
            "  answer.written = written_;\n"
            "  answer.durable = std::min(written_, durable_);"),
    Mistake("the leader counts what it has not written", LEADING,
            "std::min(written_, durable_) : written_);",
            "end_ : end_);"),
    Mistake("a leader with SYNC_FLUSH counts what it has not synced", LEADING,
            "std::min(written_, durable_) : written_);",
            "written_ : written_);"),
    Mistake("followers of a leader with SYNC_FLUSH count when they have written", LEADING,
            "it->second.durable()",
            "it->second.written()"),
    Mistake("an append cuts what lies behind it", FOLLOWING,
            "  if (append.to > end_) {\n    output_.accept",
            "  if (append.from < append.to && append.to < end_) {\n"
            "    output_.cut = end_ = append.to;\n"
            "    written_ = std::min(written_, end_);\n"
            "    durable_ = std::min(durable_, end_);\n"
            "    epochs_.cut(end_);\n"
            "    memberships_.cut(end_);\n"
            "  }\n"
            "  if (append.to > end_) {\n    output_.accept"),
    Mistake("a cut leaves the old bytes behind it", "libs/replog/log_files.cc",
            "zero(from, options_.file_bytes - from)",
            "zero(from, 0)"),
    Mistake("the vote of a recovering member counts like any other", QUORUM,
            "if (!it->second.recovering) ++clean;",
            "++clean;"),
    Mistake("learners count for commits", LEADING,
            "    if (!member.voter) continue;\n"
            "    if (member.id == options_.self) {\n      positions.push_back",
            "    if (member.id == options_.self) {\n      positions.push_back"),
    Mistake("two changes of the membership at once", LEADING,
            "  if (memberships_.pending(commit_)) {\n    return make_error(ErrorCode::kConflict",
            "  if (commit_ > end_) {\n    return make_error(ErrorCode::kConflict"),
    Mistake("a change of the membership before a commit in the own term", LEADING,
            "  if (commit_ <= term_start_) {",
            "  if (commit_ > end_) {"),
    Mistake("new voters commit what lies before their membership", LEADING,
            "const LogPosition written = quorum_reached(mode_, voters);",
            "const LogPosition written = quorum_reached(mode_, newest);"),
    Mistake("a cut leaves the memberships", FOLLOWING,
            "  epochs_.cut(at);\n  memberships_.cut(at);\n",
            "  epochs_.cut(at);\n"),
    Mistake("every refusal sends a whole window", "libs/raft/progress.cc",
            "  window_ = 1;\n",
            ""),
    Mistake("the directory of a new topic is not synced", "libs/index/consume_queue.cc",
            "{directory_, topic, io::parent_directory(topic)});",
            "{directory_, topic});"),
    Mistake("a lost disk comes back as the same member", "tests/sim/node.cc",
            "simulated_uuid(cluster_.seed, number_, stores_)",
            "simulated_uuid(cluster_.seed, number_, 0)"),
    Mistake("rebuilt queues take the messages of deleted topics", "libs/storage/applier.cc",
            "is_new || belongs_to_topic(record, end);",
            "is_new || record.queue_id >= 0;"),
    Mistake("the wall clock decides when delayed messages are due", "broker/messaging/schedule/delay_level.cc",
            "context_.storage.store_time().now_ms(message.position) - message.store_ms;",
            "context_.clock.wall_ms() - message.store_ms;"),
    Mistake("a new leader delivers delayed messages from the end of their queue on", "broker/messaging/schedule/delay_level.cc",
            "  next_ = context_.storage.state().delays().next(level_);\n",
            "  next_ = queue() == nullptr ? QueueOffset(0) : queue()->max();\n"),
    Mistake("a new leader asks nobody for outcomes", "broker/messaging/transaction/check_service.cc",
            "CheckService::begin() { return end_round(); }",
            "CheckService::begin() { return kWhenWoken; }"),
    Mistake("timers come in the second that their record names", "broker/messaging/schedule/timer_delivery.cc",
            "out_ms + kTimerOutBeforeMs - now_ms",
            "out_ms - now_ms"),
    Mistake("the wall clock decides when timers are due", "libs/storage/store_time.cc",
            "  return log_.store_time_ms() - stepped_ms_ + log_.store_clock().lost_ms();",
            "  return log_.store_time_ms();"),
    Mistake("a timer overtakes one that is on its way into the log", "broker/messaging/schedule/timer_delivery.cc",
            "if (uncommitted_from_ms_ <= timer.key.out_ms) {",
            "if (uncommitted_from_ms_ < 0) {"),
    Mistake("a member that got a snapshot keeps its old index of timers", "libs/storage/member.cc",
            "  GANTRY_TRY(parts_.timers.clear());\n",
            ""),
    Mistake("what consumers commit stays with the leader", "libs/storage/member.cc",
            "if (replica_.leading()) offsets_.flush_if_due(",
            "if (!replica_.leading()) offsets_.flush_if_due("),
    Mistake("a new leader knows no queue locks", "broker/messaging/messaging.cc",
            "  locks_.load(context_.storage.state().locks(), context_.clock.steady_us() / 1000);\n",
            "  locks_.load({}, context_.clock.steady_us() / 1000);\n"),
    Mistake("a pull skips what is not in memory", "broker/messaging/pull/queue_reader.cc",
            "if (result.messages == 0) result.missing = to_fetch(entries, walk);\n      return false;",
            "continue;"),
    Mistake("a member that got a snapshot forgets what was taken by POP", "libs/state/snapshot_load.cc",
            "  pops_ = std::move(from.pops_);\n",
            ""),
    Mistake("a member that got a snapshot forgets lite topics", "libs/state/snapshot_load.cc",
            "  lites_ = std::move(from.lites_);\n",
            ""),
    Mistake("a new leader forgets who consumes lite topics", "libs/state/snapshot_load.cc",
            "  lite_subscriptions_ = std::move(from.lite_subscriptions_);\n",
            ""),
    Mistake("tier: the log is trimmed before its segment is added", "broker/messaging/retention/retention.cc",
            "keep = std::min(keep, tier.offloaded_end() - tier.offloaded_end().v % log.file_bytes());",
            "keep = std::min(keep, log.committed());", TIERED,
            Mistake("the state machine's check", "libs/state/state_machine.cc",
                    " || (tier_.is_enabled() && position > tier_.offloaded_end())", "")),
    Mistake("tier: garbage is deleted without a delay", "broker/messaging/tier/offloader_cleaning.cc",
            " - 1000 * settings.delete_after_s;",
            ";", TIERED),
    Mistake("tier: a pull skips what it has failed to fetch", "broker/messaging/pull/pull_service.cc",
            "if (!outcome)\n      return pull.done({.code = ResponseCode::kSystemBusy, .failure = &outcome.error()});",
            "if (!outcome) ++pull.read_from;", TIERED),
    Mistake("tier: a repeated step is uploaded", "libs/tier/log_upload.cc",
            "if (job_.repeated.contains(record.position)) return false;",
            "", TIERED),
    Mistake("dedup: a duplicate is acknowledged before its original is committed", "broker/messaging/send/message_sender.cc",
            "Sent sent{context_.storage.log().end(),",
            "Sent sent{context_.storage.log().committed(),", RETRIES,
            guard=Mistake("responses wait in log order", "broker/messaging/send/message_appender.cc",
                          "  waiters_.add(end, {",
                          "  if (end <= context_.storage.log().committed()) return done(Outcome::kCommitted);\n"
                          "  waiters_.add(end, {")),
    Mistake("dedup: a term starts with an empty window", "libs/storage/member.cc",
            "  queue_ends_.restore();\n",
            "  queue_ends_.restore();\n  parts_.dedup.window().clear();\n", RETRIES),
    Mistake("dedup: an entry is trusted without comparing its record", "broker/messaging/send/deduplicator.cc",
            "record.flag == message.flag && record.body == message.body;",
            "true;", RETRIES),
]
