// SPDX-License-Identifier: Apache-2.0
// How much of the memory of the process each part of a broker may use. Pure functions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "config/broker_config.h"

namespace gantry::broker {

// Limits the buffers of all connections between members. Clients cannot use this memory. The
// minimum is enough for the largest message that members exchange.
inline std::size_t member_buffer_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(std::max<std::int64_t>(memory_bytes / 8, 96 << 20));
}

// Long-polling pulls get this budget, and pops get the same amount again. Each takes about 1 KiB.
inline std::size_t held_pull_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 10);
}

// Limits the places of consumers that have no request in progress, for pulls and for pops each.
inline std::size_t idle_place_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 256);
}

// Limits the requests that wait for the disk, for response buffers or for a read quota. Each kind
// of waiting request (such as pulls, pops or sends) gets this amount separately.
inline std::size_t stalled_pull_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 32);
}

// Pending gRPC calls, gRPC client state and messages for push consumers each get this budget.
inline std::size_t grpc_budget_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 16);
}

// Two tables for computing consumer lag each get this budget: the filters seen in requests, and the
// counts of messages that match a filter.
inline std::size_t lag_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 128);
}

// An open transaction takes about 550 bytes on every member of the broker set.
inline std::size_t open_transactions_max(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(std::min<std::int64_t>(memory_bytes / 8 / 550, 1'000'000));
}

// Limits the number of lite topics. Each takes up to 1 KiB on every member, including one
// subscription and one consumer offset.
inline std::size_t lites_max(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 1024);
}

// The next four budgets limit replicated tables, whose sizes state/footprint.h estimates.
inline std::size_t topic_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 4);
}
inline std::size_t offset_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 8);
}
// Consumer groups get this budget, and their subscriptions get the same amount again.
inline std::size_t group_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 32);
}
// Three tables each get this budget: users and their ACL rules; the topics that each group is
// forbidden to read; and each group's mode (pull or POP).
inline std::size_t setting_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 64);
}

// Limits the users, topics and groups whose quota usage is tracked. The limit applies to each kind
// separately. An entry takes about 400 bytes.
inline std::size_t quota_accounts_max(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 128 / 400);
}

// The tables of connected clients get this budget, and queued heartbeats get the same amount again.
inline std::size_t client_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 16);
}

// Limits the statistics that ConsumerReports collects from consumers.
inline std::size_t report_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 64);
}

// Limits the popped messages that await an ack. Each takes about 200 bytes on every member.
inline std::size_t pop_leases_max(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 8 / 200);
}

// Limits the samples from which BrokerStats computes rates such as TPS. Its per-group counters have
// a separate budget of half this size.
inline std::size_t rate_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 16);
}

// The trends of topics get this budget, and those of groups get the same amount again.
inline std::size_t trend_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 64);
}

// Limits the cache of blocks and index pages that were fetched from the bucket.
inline std::size_t bucket_cache_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(std::min<std::int64_t>(memory_bytes / 16, 1 << 30));
}

// Limits the memory for building the next segment to upload.
inline std::size_t segment_builder_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(std::min<std::int64_t>(memory_bytes / 8, 256 << 20));
}

// Messages within this many bytes of the end of the CommitLog are assumed to be in memory.
inline std::int64_t in_memory_bytes(const config::BrokerConfig& config, std::int64_t memory_bytes) {
  return memory_bytes / 100 * config.access_message_in_memory_max_ratio;
}

}  // namespace gantry::broker
