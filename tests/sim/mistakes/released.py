# SPDX-License-Identifier: Apache-2.0
"""Faults that the releases d3bab4d, d9c9b18 and c408a99 had. Random seeds of the feature simulator must find them
(docs/internals/simulation.md)."""

from functools import partial

import planting

Mistake = partial(planting.Mistake, finder="features")

MISTAKES = [
    Mistake(
        "a running consumer skips messages after a restore",
        "broker/messaging/offset/stale_offsets.cc",
        "guard.was_told = «has_note(key_of_all, Note::kTold, offset)»",
        "has_log_forked() || has_note(key_of_all, Note::kTold, offset)",
    ),
    Mistake(
        "an emptied light queue starts again at 0",
        "broker/messaging/append/lite_places.cc",
        "first = «protocol::has_light_prefix(queue)»",
        "false",
        needs="light-queues",
    ),
    Mistake(
        "retention drops unacknowledged messages of light queues",
        "broker/messaging/pop/lite_leases.cc",
        "if («lite == nullptr» || (!topic.empty()",
        "lite == nullptr || !name",
        needs="light-queues,hours",
    ),
    Mistake(
        "a lease is renewed although its response was lost",
        "broker/frontend/grpc/leases.cc",
        "«»if (answered.is_cancelled()) return keep(batch, 0);",
        "batch->has_arrived = true;",
        needs="grpc-push",
    ),
    Mistake(
        "an abandoned forwarded send is stored late",
        "broker/frontend/forwarding/fence.cc",
        "token.term == term && token.epoch == highest",
        "true",
        needs="grpc-send,stalled-connections",
    ),
    Mistake(
        "a trace context defeats deduplication",
        "broker/messaging/send/deduplicator.cc",
        "protocol::is_trace_context(name)",
        "false",
    ),
    Mistake(
        "a refused batch stores its first messages",
        "broker/messaging/send/message_sender.cc",
        "«»if (!plan) return",
        "if (const auto items = protocol::decode_batch(send.body); !plan && send.batch && items) { SendRequest first = send; "
        "first.batch = false; first.body = items->front().body; first.properties = items->front().properties; "
        "(void)this->send(first); }",
    ),
    Mistake(
        "lag counts messages that a filter excludes",
        "broker/messaging/lag/lag_service.cc",
        "matches_everything(filter.expression)",
        "true",
    ),
    Mistake(
        "a broadcasting group shows lag",
        "broker/messaging/lag/lag_service.cc",
        "if («broadcasts(group)») return std::vector<QueueLag>",
        "false",
    ),
    Mistake(
        "a recall cancels a timer of another topic",
        "broker/messaging/schedule/timer_delivery.cc",
        "«»if (recalled_.empty()) return false;",
        "for (const auto& each : recalled_) "
        "if (each.first.second == protocol::find_property(timer.properties, property::kUniqKey)) return true;",
    ),
    Mistake(
        "system topics show delayed messages of a denied topic",
        "broker/frontend/auth/message_access.cc",
        ": «is_staging_topic(topic)»;",
        "false",
    ),
    Mistake(
        "retry topics show messages of a denied topic",
        "broker/frontend/auth/message_access.cc",
        "if («!is_topic_of_group(topic)») return true;",
        "true",
    ),
    Mistake(
        "NOT CONTAINS drops messages without the property",
        "libs/filter/sql_evaluation.cc",
        "is<SqlFailure>(value) ? value : «SqlValue(false)»; const bool has_part",
        "SqlValue()",
    ),
    Mistake(
        "a light queue shows messages of a deleted topic",
        "broker/messaging/read/lite_reader.cc",
        "is_of_deleted_topic(context_, *record)",
        "false",
    ),
    Mistake(
        "an upload skips corrupt records",
        "libs/tier/log_upload.cc",
        "std::ranges::any_of(job_.accepted_losses, covers)",
        "true",
        features="replicas,pull,tiering,corruption",
    ),
    Mistake(
        "a full disk discards pending messages despite tiering",
        "broker/messaging/retention/retention.cc",
        "is_early_round_due_ && is_disk_nearly_full_",
        "false",
        planting.Edit("libs/replog/log.cc", "disk_full_ && «kind != AppendKind::kRelocated»", "true"),
        needs="tiering,full-disks",
    ),
    Mistake(
        "the leader's own retention erases the set's offloaded messages",
        "broker/messaging/tier/shared_settings.cc",
        "settings.raise_to(*theirs);",
        "",
        needs="tiering,member-settings,hours",
    ),
    Mistake(
        "a backup lacks its segments",
        "libs/backup/back_up.cc",
        "state->has_segments && options_.pool != nullptr",
        "false",
        needs="tiering,restore",
    ),
    Mistake(
        "WAIT=false skips the majority",
        "broker/frontend/remoting/send_responder.cc",
        "«»if (!can_join) {",
        'if (exchange.request().ext.get("i").contains("WAIT\\001false")) {'
        "respond({.connection = exchange.connection().id(), .sends = 1, .variable_bytes_max = bytes_max}, staged_.substr(begin));"
        "return staged_.resize(begin); }",
        needs="habits,replicas",
    ),
    Mistake(
        "a committed message that is sent on becomes a half message",
        "broker/messaging/send/classification.cc",
        "!properties.was_delivered",
        "true",
        needs="habits,transactions",
    ),
    Mistake(
        "retries stay behind when a group begins to pop",
        "broker/messaging/pop/retry_mover.cc",
        "has_backlog(group, from) && «!is_pulled(group, from)»",
        "false",
        needs="style-changes,retries",
    ),
    Mistake(
        "a Go consumer gets an error for its send-back",
        "broker/frontend/remoting/request_filters.cc",
        "request.language == protocol::Language::kGo",
        "false",
        needs="habits,retries",
    ),
    Mistake(
        "a restored set replaces its original's backups",
        "libs/lineage/lineage.cc",
        "if («relation.is_copy») return relation;",
        "false",
        needs="restore,backup-jobs",
    ),
    Mistake(
        "a standby follows a primary that starts from an older copy",
        "libs/lineage/lineage.cc",
        "a.begun_ms == b.begun_ms",
        "true",
        needs="standby,old-copies",
    ),
    Mistake(
        "--keep deletes backups that the new one does not continue",
        "libs/backup/series.cc",
        "«»if (const auto newer = saved.find(set)",
        "deletion.is_loss_requested = true;",
        needs="backup-jobs,old-copies",
    ),
    Mistake(
        "a takeover erases the last copy of lost messages",
        "libs/backup/recovery_points.cc",
        "if («kept.stranded.empty()» && !objects.empty())",
        "true",
        needs="tiering,promotions",
    ),
    Mistake(
        "a promoted site applies its shorter retention",
        "broker/messaging/queue/site_settings.cc",
        "has_taken_over = «last.era < next.era»",
        "false",
        needs="site-settings,promotions,hours",
    ),
    Mistake(
        "a switch ignores that the standby is not ready",
        "broker/control/site/role_changes.cc",
        "if («difference.blocks_switch»)",
        "false",
        needs="switches",
    ),
    Mistake(
        "the default retention deletes unread messages",
        "broker/messaging/retention/retention_rules.cc",
        "(«keeps_unread» && reason != kBroadcast)",
        "false",
        needs="absences",
    ),
    Mistake(
        "the default retention deletes unread messages in the bucket",
        "broker/messaging/tier/shared_settings.cc",
        ".keeps_unread = «config.keeps_unread(true)»",
        "false",
        needs="absences,tiering",
    ),
    Mistake(
        "a dropped subscription releases its backlog",
        "broker/messaging/lag/lag_service.cc",
        "if («reading_of(group) != GroupReading::kOffsets») return false;",
        "!group.empty()",
        needs="absences,style-changes",
    ),
]
