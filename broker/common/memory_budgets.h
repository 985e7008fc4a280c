// SPDX-License-Identifier: Apache-2.0
// How much of the memory of the process each part of a broker may use. Pure functions.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "config/broker_config.h"

namespace gantry::broker {

// The buffers of all connections within the broker set, which clients cannot use. The largest
// message between members always fits.
inline std::size_t member_buffer_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(std::max<std::int64_t>(memory_bytes / 8, 96 << 20));
}

inline std::size_t held_pull_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 16);
}

// One budget each for pulls, pops and sends that wait for the disk or for response buffers.
inline std::size_t stalled_pull_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 32);
}

// One budget each for pending gRPC calls, gRPC client state and messages for push consumers.
inline std::size_t grpc_budget_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 16);
}

// One budget each for request filters and for the match counts of consumer lag.
inline std::size_t lag_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 128);
}

// Each takes some 550 bytes, at all members of the broker set.
inline std::size_t open_transactions_max(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(std::min<std::int64_t>(memory_bytes / 8 / 550, 1'000'000));
}

// Each takes up to a kilobyte with a subscription and an offset, at all members of the broker set.
inline std::size_t lites_max(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 1024);
}

// The replicated tables, by the estimates of state/footprint.h.
inline std::size_t topic_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 4);
}
inline std::size_t offset_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 8);
}
// One budget each for groups and their subscriptions.
inline std::size_t group_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 32);
}
// One budget each for users with their rules, read bans, and request modes.
inline std::size_t setting_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 64);
}

// The limit applies per QuotaKind. An account takes about 400 bytes.
inline std::size_t quota_accounts_max(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 128 / 400);
}

// One budget each for the client tables and for queued heartbeats.
inline std::size_t client_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 16);
}

// For ConsumerReports.
inline std::size_t report_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 64);
}

// Messages that were taken by POP and not acknowledged. Each takes some 200 bytes, at all members.
inline std::size_t pop_leases_max(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 8 / 200);
}

// The counters of groups get half as much as the rates.
inline std::size_t rate_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(memory_bytes / 16);
}

// For blocks and index pages that were fetched from the bucket.
inline std::size_t history_cache_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(std::min<std::int64_t>(memory_bytes / 16, 1 << 30));
}

// For the segment that is being written.
inline std::size_t segment_builder_bytes(std::int64_t memory_bytes) {
  return static_cast<std::size_t>(std::min<std::int64_t>(memory_bytes / 8, 256 << 20));
}

// How far behind the end of the log messages count as being in memory.
inline std::int64_t in_memory_bytes(const config::BrokerConfig& config, std::int64_t memory_bytes) {
  return memory_bytes / 100 * config.access_message_in_memory_max_ratio;
}

}  // namespace gantry::broker
