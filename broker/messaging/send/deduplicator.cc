// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/send/deduplicator.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>

#include "base/ascii.h"
#include "base/crc32.h"
#include "broker/messaging/append/client_properties.h"
#include "protocol/dedup_properties.h"
#include "protocol/properties.h"
#include "protocol/recall_handle.h"
#include "protocol/resent_mark.h"
#include "replog/internal_topic.h"
#include "storage/digest_text.h"
#include "storage/record_facts.h"
#include "storage/timer_order.h"

namespace gantry::broker {
namespace {

constexpr std::chrono::milliseconds kWindowExpiryPeriod{1000};
// A suspected duplicate is compared with the original message, which might be on disk. The send is
// refused if loading takes over kOriginalFetchUs. That timeout is reset after kOriginalRetryUs.
constexpr std::int64_t kOriginalFetchUs = 2'000'000, kOriginalRetryUs = 4'000'000;

std::uint64_t digest_of_text(std::string_view text) { return std::hash<std::string_view>{}(text); }

// Mixes `more` into `digest`, using the finaliser of SplitMix64.
std::uint64_t digest_with(std::uint64_t digest, std::uint64_t more) {
  digest += more;
  digest = (digest ^ (digest >> 30U)) * 0xBF58476D1CE4E5B9U;
  digest = (digest ^ (digest >> 27U)) * 0x94D049BB133111EBU;
  return digest ^ (digest >> 31U);
}

bool is_ignored_property(std::string_view name, std::string_view of_topic) {
  return protocol::is_trace_context(name) || protocol::lists_property(of_topic, name);
}

// Whether the broker keeps a producer's property `name` when it stores a record like `record`.
bool keeps_property(const protocol::RecordView& record, std::string_view name) {
  const bool is_half = record.topic == state::kTransHalfTopic;
  return !is_dropped_property(name) &&
         name != (is_half ? protocol::property::kDelay : protocol::property::kTranMsg);
}

// Whether `record` is a stored copy of `message`. The record can have extra properties from the
// broker. Extra properties from a producer change its digest, so it does not match.
bool is_same_message(const protocol::RecordView& record, const protocol::BatchItem& message,
                     const MessageDigest& digest) {
  using Entry = std::pair<std::string_view, std::string_view>;
  std::set<Entry> stored;
  protocol::for_each_property(
      record.properties,
      [&](std::string_view name, std::string_view value) { stored.emplace(name, value); });
  if (!stored.contains({protocol::property::kDigest, storage::DigestText(digest.value).view()}))
    return false;
  if (!digest.idempotency_key.empty()) {
    return stored.contains({protocol::property::kIdempotencyKey, digest.idempotency_key});
  }
  bool is_same = record.flag == message.flag && record.body == message.body;
  protocol::for_each_property(
      message.properties, [&](std::string_view name, std::string_view value) {
        if (is_ignored_property(name, digest.ignored)) return;
        const bool is_stored = !name.empty() && !value.empty() && keeps_property(record, name);
        if (is_stored && !stored.contains({name, value})) is_same = false;
      });
  return is_same;
}

OriginalMessage original_of(const protocol::RecordView& record, std::string_view broker_name) {
  const storage::RealTarget target = sent_to(record);
  const auto facts = storage::RecordFacts::of(record.properties);
  OriginalMessage original{.position = record.position,
                           .store_host = record.store_host,
                           .queue_id = target.queue_id,
                           .queue_offset = record.queue_offset,
                           .is_half = record.topic == state::kTransHalfTopic,
                           .uniq_key = std::string(facts.uniq_key)};
  if (record.topic == state::kTimerTopic) {
    original.recall_handle = protocol::encode_recall_handle(target.topic, broker_name,
                                                            facts.timer_out_ms + 1, facts.uniq_key);
  }
  return original;
}

}  // namespace

std::optional<MessageDigest> MessageDigest::of(const protocol::TopicConfig& topic,
                                               const protocol::BatchItem& message) {
  namespace property = protocol::property;
  // The hashes of the properties are summed, because the Go client writes properties in any order.
  std::uint64_t properties = 0;
  std::string_view ignored;
  // Skip the lookup if `dedup` is the topic's only attribute.
  if (topic.attributes.size() > 1) {
    const auto found = topic.attributes.find(protocol::kDedupIgnoreAttribute);
    if (found != topic.attributes.end()) ignored = found->second;
  }
  std::string_view key, stored_digest;
  bool has_id = false, is_transactional = false, is_resent = false;
  protocol::for_each_property(
      message.properties, [&](std::string_view name, std::string_view value) {
        if (value.empty()) return;
        if (!is_ignored_property(name, ignored))
          properties += digest_of_text({name.data(), value.data() + value.size()});
        if (name == property::kUniqKey) has_id = true;
        if (name == property::kIdempotencyKey) key = value;
        if (name == property::kTranMsg) is_transactional = is_true(value);
        if (name == protocol::kResentMark) is_resent = true;
        if (name == property::kDigest || (name == kEarlierDigest && stored_digest.empty()))
          stored_digest = value;
      });
  const std::uint64_t of_topic = digest_of_text(topic.topic_name);
  // A transactional message ignores the idempotency key. Otherwise two local transactions could
  // share a half message, and one could roll back the message that the other commits.
  if (!key.empty() && !is_transactional && !is_resent) {
    const std::uint64_t of_key = digest_with(digest_with(of_topic, 1), digest_of_text(key));
    // Only a consumer has a stored digest. The message that it sends on is no repeat of the one
    // that it received, but its own retries still match each other.
    return MessageDigest{
        stored_digest.empty() ? of_key : digest_with(of_key, digest_of_text(stored_digest)), key};
  }
  if (!has_id) return std::nullopt;
  const std::uint64_t content =
      std::uint64_t{crc32(message.body)} << 32U | static_cast<std::uint32_t>(message.flag);
  return MessageDigest{digest_with(digest_with(of_topic, properties), content), {}, ignored};
}

void MessageDigest::append_to(std::string& properties) const {
  protocol::append_property(properties, protocol::property::kDigest,
                            storage::DigestText(value).view());
}

storage::RealTarget sent_to(const protocol::RecordView& record) {
  const bool waits = record.topic == state::kScheduleTopic || record.topic == state::kTimerTopic ||
                     record.topic == state::kTransHalfTopic;
  const storage::RealTarget stored_in{record.topic, record.queue_id};
  return waits ? storage::real_target(record.properties).value_or(stored_in) : stored_in;
}

Deduplicator::Deduplicator(MessagingContext& context, storage::StoreWriter& writer,
                           Transactions& transactions)
    : context_(context),
      writer_(writer),
      transactions_(transactions),
      timer_(context.loop.every(kWindowExpiryPeriod, [this] { expire(); })) {}

void Deduplicator::prefetch(const MessageDigest& digest) const {
  writer_.dedup().window().prefetch(digest.value);
}

bool Deduplicator::has_candidates(const MessageDigest& digest) {
  writer_.dedup().window().find(digest.value, candidates_);
  return !candidates_.empty();
}

void Deduplicator::note_duplicate(const OriginalMessage& original) {
  ++duplicates_;
  if (original.is_half) transactions_.note_retry(original.position);
}

std::expected<std::optional<OriginalMessage>, SendRefusal> Deduplicator::find(
    std::string_view topic, const protocol::BatchItem& message, const MessageDigest& digest) {
  if (!has_candidates(digest)) return std::nullopt;
  for (const LogPosition position : candidates_) {
    const auto candidate = GANTRY_TRY(read(position));
    if (!candidate || !is_same_message(*candidate, message, digest) ||
        !still_counts(topic, *candidate)) {
      continue;
    }
    if (context_.storage.proposals().is_topic_unsettled(topic)) {
      return refuse(
          protocol::ResponseCode::kServiceNotAvailable, Cause::kBusy,
          fmt::format("topic {} is being created or deleted: send the message again", topic));
    }
    return original_of(*candidate, context_.config.broker_name);
  }
  return std::nullopt;
}

// Reads the earlier copy of a possible duplicate. Returns nullopt if that copy is corrupt or
// deleted: no consumer will receive it, so the repeated send must be stored.
std::expected<std::optional<protocol::RecordView>, SendRefusal> Deduplicator::read(
    LogPosition position) {
  const replog::Log& log = context_.storage.log();
  std::optional<replog::Log::Missing> missing;
  auto record = position < log.committed() ? log.find_record(position, &missing)
                                           : protocol::decode_record(log.tail_cache().at(position));
  if (record && replog::internal_kind(*record) == replog::InternalRecord::kOriginal) {
    record = protocol::decode_record(record->body);
  }
  if (record) return *record;
  if (!missing && record.error().code != ErrorCode::kIo) return std::nullopt;
  const std::int64_t now_us = context_.clock.steady_us();
  SendRefusal refusal(
      {protocol::ResponseCode::kServiceNotAvailable, Cause::kBusy,
       "the message may be a duplicate, and its original cannot be read at the moment"});
  if (now_us - missing_since_us_.try_emplace(position, now_us).first->second < kOriginalFetchUs) {
    refusal.missing = missing;
  }
  return std::unexpected(std::move(refusal));
}

bool Deduplicator::still_counts(std::string_view topic,
                                const protocol::RecordView& original) const {
  storage::StoreView& storage = context_.storage;
  const std::int64_t age_ms =
      storage.store_time().now_ms(original.position) - original.store_timestamp_ms;
  // An original below `kept_from` is deleted, so the send is no duplicate. Delayed, timer and half
  // messages survive a purge of their topic, so their limit is the topic's creation.
  const state::TopicTable& topics = storage.state().topics();
  const LogPosition kept_from = original.topic == topic
                                    ? topics.retained_from(topic)
                                    : topics.begin(topic).value_or(LogPosition(0));
  if (sent_to(original).topic != topic || age_ms > 1000 * context_.config.dedup_window_s ||
      original.position < kept_from) {
    return false;
  }
  if (original.topic == state::kTimerTopic) {
    // A recalled timer is never delivered, so a later send of the same message must be stored.
    const auto facts = storage::RecordFacts::of(original.properties);
    std::vector<LogPosition> recalls;
    storage.dedup().window().find(storage::recall_digest(topic, facts.uniq_key, facts.timer_out_ms),
                                  recalls);
    return std::ranges::none_of(recalls, [&](LogPosition at) { return at > original.position; });
  }
  if (original.topic != state::kTransHalfTopic || original.position >= storage.log().committed()) {
    return true;
  }
  // Once a transaction check was sent, its response could roll the original back before this
  // producer commits. The resent half message must then be stored as a new one.
  const state::OpenTransaction* const open = transactions_.ender().find(original.position);
  return open != nullptr && open->checks == 0;
}

void Deduplicator::add(const MessageDigest& digest, const Appended& appended) {
  writer_.dedup().window().add(
      storage::DedupEntry::of(digest.value, appended.position, appended.store_ms));
}

// The current time for expiring deduplication entries. A follower uses its last record's store
// time. Its own clock could be ahead and expire entries that it would need as the leader.
std::int64_t Deduplicator::store_time_ms() const {
  const replog::Log& log = context_.storage.log();
  return context_.storage.leading() ? log.store_time_ms() : log.last_store_time_ms();
}

std::int64_t Deduplicator::real_window_ms() const {
  storage::DedupIndex& index = writer_.dedup();
  const std::int64_t configured_ms = 1000 * context_.config.dedup_window_s;
  if (index.window().size() < index.window().capacity()) return configured_ms;
  return std::clamp<std::int64_t>(index.age_ms(*index.window().oldest(), store_time_ms()), 0,
                                  configured_ms);
}

void Deduplicator::expire() {
  std::erase_if(missing_since_us_, [this](const auto& missing) {
    return context_.clock.steady_us() - missing.second > kOriginalRetryUs;
  });
  storage::DedupIndex& index = writer_.dedup();
  if (index.window().size() > 0) index.expire(store_time_ms());
}

}  // namespace gantry::broker
