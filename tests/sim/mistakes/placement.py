# SPDX-License-Identifier: Apache-2.0
"""Mistakes in joining and leaving. The feature simulator must find them with several sets (docs/internals/simulation.md)."""

from functools import partial

import planting

Mistake = partial(planting.Mistake, finder="sets")

JOINING = "libs/client/joining.cc"
PLACEMENT = "libs/client/placement.cc"

MISTAKES = [
    Mistake(
        "a joining set gets no offsets",
        JOINING,
        "if («target.offset_of(topic, group, id) >= 0») continue;",
        "true",
        needs="stopped-groups",
    ),
    Mistake(
        "a joining set gets no read bans",
        JOINING,
        "if («bits == 0» ||",
        "true",
    ),
    Mistake(
        "a joining set gets no request modes",
        JOINING,
        "if («modes == source.modes.modes.end()»)",
        "true",
    ),
    Mistake(
        "a topic with one queue grows",
        PLACEMENT,
        "why.empty() && «queues == 1»",
        "false",
    ),
    Mistake(
        "a set opens before consumers have found it",
        PLACEMENT,
        "const bool is_settled = «has_settled(set, topic)»;",
        "true",
        needs="broadcast",
    ),
    Mistake(
        "a set retires without waiting for timers",
        "libs/client/messages_left.cc",
        "if («waiting.count <= 0» ||",
        "true",
        needs="timers",
    ),
    Mistake(
        "a retired set does not reopen for a delayed message",
        "broker/messaging/lag/retired_topics.cc",
        "!has_unconsumed_messages(context, lag, *topic)",
        "true",
        needs="delay-levels",
    ),
    Mistake(
        "a lite group is counted by the queues of its parent topic",
        "libs/client/messages_left.cc",
        "!set.is_bound(group, topic)",
        "true",
        needs="lite-topics,moves",
    ),
    Mistake(
        "a retired set does not reopen for a lite group",
        "broker/messaging/lag/retired_topics.cc",
        "has_lag_in_lites(context, lag, topic.topic_name)",
        "false",
        needs="lite-topics,moves",
    ),
    Mistake(
        "a gRPC send trusts an old route without a writable queue",
        "broker/frontend/grpc/send_handlers.cc",
        "may_be_moving(service.context, first.topic().name(), *route)",
        "false",
        needs="grpc-send,moves",
    ),
]
