// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/append/client_properties.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/decimal.h"
#include "broker/messaging/queue/light_queues.h"
#include "protocol/properties.h"
#include "protocol/record.h"

namespace gantry::broker {
namespace {

namespace property = protocol::property;
constexpr std::string_view kReservedPrefix = "__GANTRY";

struct Seen {
  ClientProperties& result;
  std::size_t uniq_key_at = 0, uniq_key_size = 0;
  bool has_uniq_key = false;
  std::string_view digest{}, earlier_digest{};
};

std::optional<std::int32_t> priority_of(std::string_view text) {
  const auto priority = parse_integer<std::int32_t>(text);
  return priority >= 0 ? priority : std::nullopt;
}

void note(Seen& seen, std::string_view name, std::string_view value, std::size_t value_at) {
  switch (name.size()) {
    case 4:
      if (same_text(name, property::kTags)) {
        seen.result.tags = value;
      } else if (same_text(name, property::kKeys)) {
        seen.result.keys = value;
      }
      break;
    case 5:
      if (same_text(name, property::kDelay))
        seen.result.delay_level = leading_number(value, seen.result.delay_level);
      break;
    case 6:
      if (same_text(name, property::kProducerGroup)) seen.result.producer_group = value;
      break;
    case 8:
      if (same_text(name, property::kUniqKey)) {
        seen.has_uniq_key = true;
        seen.uniq_key_at = value_at;
        seen.uniq_key_size = value.size();
      } else if (same_text(name, property::kTranMsg)) {
        seen.result.transaction = is_true(value);
      }
      break;
    case 10:
      if (same_text(name, property::kRealTopic)) seen.result.was_delivered = true;
      break;
    case 11:
      if (same_text(name, property::kRetryTopic)) seen.result.was_delivered = true;
      break;
    case 12:
      if (same_text(name, property::kTimerOutMs)) {
        seen.result.timer.delivered = true;
      } else if (same_text(name, property::kLiteTopic)) {
        seen.result.lite = value;
      }
      break;
    case 13:
      if (same_text(name, property::kShardingKey)) seen.result.sharding = true;
      break;
    case 14:
      if (same_text(name, property::kTimerDelayMs)) seen.result.timer.delay_ms = value;
      break;
    case 15:
      if (same_text(name, property::kTimerDelaySec)) seen.result.timer.delay_sec = value;
      break;
    case 16:
      if (same_text(name, property::kTimerDeliverMs)) seen.result.timer.deliver_ms = value;
      break;
    case 18:
      if (same_text(name, property::kPriority)) seen.result.priority = priority_of(value);
      break;
    default:
      break;
  }
}

// A timer fires at most half a second early, so a later time is not the one that it has waited for.
bool is_new_delivery_time(std::string_view text, const Clock& clock) {
  std::int64_t deliver_ms = 0;
  return read_decimal(text, deliver_ms) && deliver_ms > clock.wall_ms() + 500;
}

// Writes at most text.size() + 1 bytes to `out`, and returns their number.
std::size_t copy_allowed(std::string_view text, char* out, Seen& seen) {
  std::size_t size = 0;
  // A run of adjacent allowed properties, which is copied to `out` in one call.
  std::string_view kept;
  const auto copy_kept = [&] {
    if (kept.empty()) return;
    size += kept.copy(out + size, kept.size());
    out[size++] = '\x02';
  };
  protocol::for_each_property(text, [&](std::string_view name, std::string_view value) {
    // Drop empty properties, as RocketMQ does when it parses and re-encodes a property string.
    if (name.empty() || value.empty()) return;
    if (is_dropped_property(name)) {
      if (name == property::kLiteQueue) seen.result.light_queues = value;
      if (name == kDispatchMark) seen.result.dispatch_mark = value;
      if (name == kCommitMark) seen.result.committed_by = value;
      if (name == property::kDigest) seen.digest = value;
      if (name == kEarlierDigest) seen.earlier_digest = value;
      return;
    }
    if (kept.empty() || name.data() - kept.data() != std::ssize(kept) + 1) {
      copy_kept();
      kept = name;
    }
    kept = {kept.data(), value.data() + value.size()};
    note(seen, name, value, size + kept.size() - value.size());
  });
  copy_kept();
  return size;
}

}  // namespace

bool is_dropped_property(std::string_view name) {
  return same_text(name, property::kPopCk) || same_text(name, property::kCluster) ||
         same_text(name, protocol::kCrcPropertyName) || same_text(name, property::kTraceOn) ||
         same_text(name, property::kMsgRegion) || same_text(name, property::kLiteQueue) ||
         same_text(name, property::kLiteOffset) || same_text(name, property::kTimerPostponedMs) ||
         same_text(name.substr(0, kReservedPrefix.size()), kReservedPrefix);
}

void BrokerProperties::set(std::string_view region, bool trace_on, std::string_view cluster) {
  if (!text_.empty() && region == region_ && trace_on == trace_on_ && cluster == cluster_) return;
  region_ = region;
  trace_on_ = trace_on;
  cluster_ = cluster;
  text_.clear();
  protocol::append_property(text_, property::kMsgRegion, region_);
  protocol::append_property(text_, property::kCluster, cluster_);
  protocol::append_property(text_, property::kTraceOn, trace_on_ ? "true" : "false");
}

[[gnu::flatten]] ClientProperties rewrite_properties(std::string_view text,
                                                     const BrokerProperties& broker,
                                                     protocol::UniqueIdGenerator& ids,
                                                     const Clock& clock, std::string& out) {
  out.clear();
  ClientProperties result;
  Seen seen{result};
  out.resize_and_overwrite(text.size() + 1,
                           [&](char* data, std::size_t) { return copy_allowed(text, data, seen); });
  if (!seen.has_uniq_key) {
    out.append(property::kUniqKey);
    out.push_back('\x01');
    seen.uniq_key_at = out.size();
    const std::string_view id = ids.next(clock.wall_ms());
    seen.uniq_key_size = id.size();
    out.append(id);
    out.push_back('\x02');
  }
  out.append(broker.text());
  const std::string_view digest = seen.digest.empty() ? seen.earlier_digest : seen.digest;
  if (!digest.empty() && protocol::find_property(text, property::kIdempotencyKey))
    protocol::append_property(out, kEarlierDigest, digest);
  if (result.timer.delivered && is_new_delivery_time(result.timer.deliver_ms, clock))
    result.timer = {{}, {}, result.timer.deliver_ms};
  if (result.delay_level > 0 || result.timer.waits() || result.transaction || result.sharding) {
    result.priority.reset();
  }
  result.uniq_key = std::string_view(out).substr(seen.uniq_key_at, seen.uniq_key_size);
  return result;
}

}  // namespace gantry::broker
