# SPDX-License-Identifier: Apache-2.0
"""Mistakes that a replicated log can have. Those that are too rare for `raft_sim` name another finder."""

from planting import Edit, Mistake

LEADING, ELECTION, FOLLOWING = "libs/raft/leading.cc", "libs/raft/election.cc", "libs/raft/following.cc"

MISTAKES = [
    Mistake(
        "a prior term is committed by counting",
        LEADING,
        "position <= commit_ || «position <= term_start_»",
        "false",
        finder="random",
    ),
    Mistake("a lost page cache is not noticed", "libs/replog/log_start.cc", "if («scan.end >= *marked_end_») return {};", "true"),
    Mistake("the vote is not on the disk", ELECTION, "hard_.voted_for = message.from; «save_hard_state();»", "", finder="random"),
    Mistake("a vote is given twice in a term", ELECTION, "hard_.voted_for.empty() || hard_.voted_for == message.from", "true"),
    Mistake("votes skip the comparison of the logs", ELECTION, "up_to_date = «request.log >= log_end()»", "true"),
    Mistake(
        "the term before an append is not compared",
        FOLLOWING,
        "from > end_ || «epochs_.term_before(from) != append.term_before»",
        "false",
    ),
    Mistake(
        "a follower reports what is written beyond what matches",
        FOLLOWING,
        "answer.durable = std::min(matched_, std::min(written_, durable_));",
        "answer.matched = end_; answer.written = written_; answer.durable = std::min(written_, durable_);",
    ),
    Mistake(
        "the leader counts what it has not written",
        LEADING,
        "mode == CommitMode::kDurable ? std::min(written_, durable_) : written_",
        "end_",
        finder="scripts",
    ),
    Mistake(
        "a leader with SYNC_FLUSH counts what it has not synced",
        LEADING,
        "«std::min(written_, durable_)» : written_);",
        "written_",
        finder="scripts",
    ),
    Mistake(
        "followers of a leader with SYNC_FLUSH count when they have written",
        LEADING,
        "it->second.durable()",
        "it->second.written()",
        finder="scripts",
    ),
    Mistake(
        "an append cuts what lies behind it",
        FOLLOWING,
        "«»if (append.to > end_) { output_.accept",
        "if (append.from < append.to && append.to < end_) { output_.truncate = end_ = append.to; epochs_.truncate(end_);"
        " written_ = std::min(written_, end_); durable_ = std::min(durable_, end_); memberships_.truncate(end_); }",
        finder="scripts",
    ),
    Mistake("a cut leaves the old bytes behind it", "libs/replog/log_files.cc", "zero(from, «options_.file_bytes - from»)", "0"),
    Mistake(
        "the vote of a recovering member counts like any other",
        "libs/raft/quorum.cc",
        "if («!it->second.recovering») ++clean;",
        "true",
    ),
    Mistake(
        "learners count for commits",
        LEADING,
        "if («!member.voter») continue; if (member.id == options_.self) { positions.push_back",
        "false",
    ),
    Mistake(
        "two changes of the membership at once",
        LEADING,
        "if («memberships_.pending(commit_)») { return make_error(ErrorCode::kConflict",
        "false",
    ),
    Mistake(
        "a change of the membership before a commit in the own term",
        LEADING,
        "if («commit_ <= term_start_») {",
        "false",
        finder="scripts",
    ),
    Mistake(
        "new voters commit what lies before their membership",
        LEADING,
        "written = «quorum_reached(mode_, voters)»",
        "quorum_reached(mode_, newest)",
        finder="core",
    ),
    Mistake("a cut leaves the memberships", FOLLOWING, "epochs_.truncate(at); «memberships_.truncate(at);»", ""),
    Mistake("every refusal sends a whole window", "libs/raft/progress.cc", "window_ = 1;", ""),
    Mistake(
        "the directory of a new topic is not synced",
        "libs/index/consume_queue.cc",
        "{directory_, topic, «io::parent_directory(topic)»}",
        "topic",
    ),
    Mistake(
        "a lost disk comes back as the same member", "tests/sim/node.cc", "simulated_uuid(cluster_.seed, number_, «stores_»)", "0"
    ),
    Mistake(
        "rebuilt queues take the messages of deleted topics",
        "libs/storage/applier.cc",
        "is_new || «belongs_to_topic(record, end)»;",
        "true",
    ),
    Mistake(
        "the wall clock decides when delayed messages are due",
        "broker/messaging/schedule/delay_level.cc",
        "«context_.storage.store_time().now_ms(message.position)» - message.store_ms;",
        "context_.clock.wall_ms()",
    ),
    Mistake(
        "a new leader delivers delayed messages from the end of their queue on",
        "broker/messaging/schedule/delay_level.cc",
        "next_ = «context_.storage.state().delays().next(level_)»;",
        "queue() == nullptr ? QueueOffset(0) : queue()->max()",
    ),
    Mistake(
        "a new leader asks nobody for outcomes",
        "broker/messaging/transaction/check_service.cc",
        "CheckService::begin() { «»return end_round(); }",
        "return kWhenWoken;",
    ),
    Mistake(
        "timers come in the second that their record names",
        "broker/messaging/schedule/timer_delivery.cc",
        "out_ms + «kTimerOutBeforeMs» - now_ms",
        "0",
    ),
    Mistake(
        "the wall clock decides when timers are due",
        "libs/storage/store_time.cc",
        "return «log_.store_time_ms() - stepped_ms_ + log_.store_clock().lost_ms()»;",
        "log_.store_time_ms()",
    ),
    Mistake(
        "a timer overtakes one that is on its way into the log",
        "broker/messaging/schedule/timer_delivery.cc",
        "uncommitted_from_ms_ <= timer.key.out_ms",
        "false",
    ),
    Mistake(
        "what consumers commit stays with the leader",
        "libs/storage/member.cc",
        "if («replica_.leading()») offsets_.flush_if_due(",
        "false",
    ),
    Mistake(
        "a new leader knows no queue locks",
        "broker/messaging/lock/lock_service.h",
        "locks_.load(context_.storage.state().locks(), now_ms());",
        "locks_.load({}, now_ms());",
    ),
    Mistake(
        "a pull skips what is not in memory",
        "broker/messaging/read/queue_reader.cc",
        "«»if (result.messages == 0) result.missing = to_fetch(entries, walk); return false;",
        "continue;",
    ),
    Mistake(
        "a member that got a snapshot forgets what was taken by POP",
        "libs/state/snapshot_load.cc",
        "pops_ = std::move(from.pops_);",
        "",
    ),
    Mistake(
        "a member that got a snapshot forgets lite topics", "libs/state/snapshot_load.cc", "lites_ = std::move(from.lites_);", ""
    ),
    Mistake(
        "a new leader forgets who consumes lite topics",
        "libs/state/snapshot_load.cc",
        "lite_subscriptions_ = std::move(from.lite_subscriptions_);",
        "",
    ),
    Mistake(
        "tier: the log is trimmed before its segment is added",
        "broker/messaging/retention/retention.cc",
        "std::min(keep, «tier.offloaded_end() - tier.offloaded_end().v % log.file_bytes()»)",
        "log.committed()",
        Edit("libs/state/state_machine.cc", "tier_.is_enabled() && position > tier_.offloaded_end()", "false"),
        finder="tier",
    ),
    Mistake(
        "tier: garbage is deleted without a delay",
        "broker/messaging/tier/offloader_cleaning.cc",
        "- 1000 * «settings.delete_after_s»;",
        "0",
        finder="tier",
    ),
    Mistake(
        "tier: a pull skips what it has failed to fetch",
        "broker/messaging/pull/pull_service.cc",
        "return pull.done({.code = ResponseCode::kSystemBusy, .failure = &outcome.error()});",
        "++pull.read_from;",
        finder="tier",
    ),
    Mistake(
        "tier: a repeated step is uploaded",
        "libs/tier/log_upload.cc",
        "job_.repeated.contains(record.position)",
        "false",
        finder="tier",
    ),
    Mistake(
        "dedup: a duplicate is acknowledged before its original is committed",
        "broker/messaging/send/message_sender.cc",
        "Sent sent{«context_.storage.log().end()»,",
        "context_.storage.log().committed()",
        Edit(
            "broker/messaging/append/message_appender.cc",
            "«»waiters_.add(end, {",
            "if (end <= context_.storage.log().committed()) return done(Outcome::kCommitted);",
        ),
        finder="dedup",
    ),
    Mistake(
        "dedup: a term starts with an empty window",
        "libs/storage/member.cc",
        "«»queue_ends_.restore();",
        "parts_.dedup.window().clear();",
        finder="dedup",
    ),
    Mistake(
        "dedup: an entry is trusted without comparing its record",
        "broker/messaging/send/deduplicator.cc",
        "record.flag == message.flag && record.body == message.body",
        "true",
        finder="dedup",
    ),
]
