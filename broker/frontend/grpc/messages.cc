// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/messages.h"

#include <fmt/core.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <memory>
#include <unordered_set>

#include "base/ascii.h"
#include "base/decimal.h"
#include "base/string_hash.h"
#include "broker/frontend/auth/request_needs.h"
#include "protocol/compression.h"
#include "protocol/group_topics.h"
#include "protocol/lite.h"
#include "protocol/message_id.h"
#include "protocol/properties.h"

namespace gantry::broker::grpc {
namespace {

namespace property = protocol::property;

constexpr int kPropertiesMax = 128;
constexpr std::size_t kPropertyBytesMax = 16U << 10;
constexpr std::size_t kGroupBytesMax = 63;
constexpr std::int64_t kFirstCheckMaxMs = 3'600'000;
// Limits a decompressed message body. The response to a forwarded gRPC call travels between brokers
// in one remoting frame, whose size is limited.
constexpr std::size_t kUnpackedBytesMax = 12U << 20;

// gRPC consumers do not see system properties. Producers cannot set them as user properties, except
// for INNER_MULTI_DISPATCH. As with Apache's proxy, __SHARDINGKEY, TRACE_CONTEXT and the check
// properties of a transaction are not among them.
bool is_system_property(std::string_view name) {
  using namespace property;
  static const std::unordered_set<std::string_view, StringHash, StringEqual> kNames = {
      kKeys,
      kTags,
      kWait,
      kDelay,
      kUniqKey,
      kRetryTopic,
      kRealTopic,
      kRealQueueId,
      kOriginMessageId,
      kMsgRegion,
      kTraceOn,
      kCluster,
      kTranMsg,
      kProducerGroup,
      kPopCk,
      kTimerDelaySec,
      kTimerDelayMs,
      kTimerDeliverMs,
      kTimerOutMs,
      kTimerEnqueueMs,
      kTimerDequeueMs,
      kTimerRecalledKey,
      kLiteTopic,
      kLiteQueue,
      kLiteOffset,
      kPriority,
      kBornHost,
      kBornTimestamp,
      kDigest,
      protocol::kCrcPropertyName,
      "RECONSUME_TIME",
      "MAX_RECONSUME_TIMES",
      "TIMER_ROLL_TIMES",
      "1ST_POP_TIME"};
  return kNames.contains(name) || name.starts_with("__GANTRY");
}

// Control characters are forbidden in properties, because a stored record uses two of them to
// separate the names and values.
bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 0x7F; });
}

bool is_plain(std::string_view text) {
  return text.find_first_not_of(' ') != std::string_view::npos && !has_control_character(text);
}

std::unexpected<Problem> not_plain(wire::Code code, std::string_view what) {
  return std::unexpected(
      Problem{code, fmt::format("{} is blank or contains a control character", what)});
}

std::expected<void, Problem> check_system(const wire::SystemProperties& system) {
  if (!is_plain(system.message_id())) return not_plain(wire::ILLEGAL_MESSAGE_ID, "the message id");
  if (!system.tag().empty() && !is_plain(system.tag()))
    return not_plain(wire::ILLEGAL_MESSAGE_TAG, "the tag");
  if (system.tag().contains('|'))
    return std::unexpected(Problem{wire::ILLEGAL_MESSAGE_TAG,
                                   "the tag contains '|', which separates tags in filters"});
  const auto is_key = [](const std::string& key) { return key.empty() || is_plain(key); };
  if (!std::ranges::all_of(system.keys(), is_key))
    return not_plain(wire::ILLEGAL_MESSAGE_KEY, "a key");
  const std::string& group = system.message_group();
  if (!group.empty() && !is_plain(group))
    return not_plain(wire::ILLEGAL_MESSAGE_GROUP, "the message group");
  if (group.size() > kGroupBytesMax) {
    return std::unexpected(
        Problem{wire::ILLEGAL_MESSAGE_GROUP,
                fmt::format("the message group has {} bytes; at most {} are allowed", group.size(),
                            kGroupBytesMax)});
  }
  if (!system.lite().empty() && !protocol::is_valid_lite_name(system.lite())) {
    return std::unexpected(
        Problem{wire::ILLEGAL_LITE_TOPIC,
                "a lite topic name must have 1 to 64 letters, digits, '-' and '_'"});
  }
  if (has_control_character(system.born_host()) || has_control_character(system.trace_context())) {
    return not_plain(wire::BAD_REQUEST, "the born host or the trace context");
  }
  if (system.type() == wire::TRANSACTION && !system.receipt().empty()) {
    return std::unexpected(Problem{wire::BAD_REQUEST,
                                   "a received message of the type TRANSACTION would begin a new "
                                   "transaction: change its type, or remove its receipt handle"});
  }
  if (system.priority() < 0)
    return std::unexpected(Problem{wire::BAD_REQUEST, "the priority is negative"});
  if (to_ms(system.first_check()) > kFirstCheckMaxMs) {
    return std::unexpected(Problem{
        wire::BAD_REQUEST, "the recovery duration of a transaction must be at most one hour"});
  }
  return {};
}

std::expected<void, Problem> check_properties(const wire::Message& message) {
  std::size_t bytes = message.system().tag().size();
  for (const std::string& key : message.system().keys()) bytes += key.size();
  for (const wire::Property& one : message.properties()) {
    if (is_system_property(one.name()) && one.name() != property::kLiteQueue) {
      return std::unexpected(Problem{wire::ILLEGAL_MESSAGE_PROPERTY_KEY,
                                     fmt::format("the property {} is reserved", one.name())});
    }
    if (!is_plain(one.name()) || has_control_character(one.value()))
      return not_plain(wire::ILLEGAL_MESSAGE_PROPERTY_KEY, "a property");
    bytes += one.name().size() + one.value().size();
  }
  if (message.properties_size() <= kPropertiesMax && bytes <= kPropertyBytesMax) return {};
  return std::unexpected(
      Problem{wire::MESSAGE_PROPERTIES_TOO_LARGE,
              fmt::format("there are {} properties of {} bytes, including tag and keys; at most "
                          "{} of {} bytes are allowed",
                          message.properties_size(), bytes, kPropertiesMax, kPropertyBytesMax)});
}

void fill_system(wire::SystemProperties& system, std::string_view name, std::string_view value) {
  if (name == property::kUniqKey) {
    system.set_message_id(as_utf8(value));
  } else if (name == property::kTags) {
    system.set_tag(as_utf8(value));
  } else if (name == property::kKeys) {
    for (const std::string_view key : needs::names_in(value, ' ')) system.add_keys(as_utf8(key));
  } else if (name == property::kBornHost) {
    system.set_born_host(as_utf8(value));
  } else if (name == property::kBornTimestamp) {
    set(*system.mutable_born(), leading_number<std::int64_t>(value));
  } else if (name == property::kShardingKey) {
    system.set_message_group(as_utf8(value));
  } else if (name == property::kTraceContext) {
    system.set_trace_context(as_utf8(value));
  } else if (name == property::kLiteTopic) {
    system.set_lite(as_utf8(value));
  } else if (name == property::kPriority) {
    system.set_priority(leading_number<std::int32_t>(value));
  } else if (name == property::kTimerDeliverMs ||
             (name == property::kTimerOutMs && !system.has_due())) {
    set(*system.mutable_due(), leading_number<std::int64_t>(value));
  } else if (name == property::kCheckImmunityTime) {
    set(*system.mutable_first_check(), std::int64_t{leading_number<std::int32_t>(value)} * 1000);
  } else if (name == property::kTranMsg && is_true(value)) {
    system.set_type(wire::TRANSACTION);
  }
}

// Returns the MD5 in uppercase hex, the only digest format that all clients interpret alike.
std::string md5_of(std::string_view bytes) {
  static EVP_MD* const kMd5 = EVP_MD_fetch(nullptr, "MD5", "-fips");
  thread_local const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(
      EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  std::array<unsigned char, 16> digest{};
  if (EVP_DigestInit_ex2(context.get(), kMd5, nullptr) == 1) {
    EVP_DigestUpdate(context.get(), bytes.data(), bytes.size());
    EVP_DigestFinal_ex(context.get(), digest.data(), nullptr);
  }
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string text(2 * digest.size(), '0');
  for (std::size_t i = 0; i < digest.size(); ++i) {
    text[2 * i] = kDigits[digest[i] >> 4U];
    text[2 * i + 1] = kDigits[digest[i] & 15U];
  }
  return text;
}

// Copies the record's body into `message`, decompressed. If decompression fails, the raw body is
// labeled GZIP, whatever its format. That keeps clients from taking it for plain data.
void fill_body(wire::Message& message, const protocol::RecordView& record) {
  wire::SystemProperties& system = *message.mutable_system();
  system.set_encoding(wire::IDENTITY);
  message.set_body(record.body.data(), record.body.size());
  if ((record.sys_flag & protocol::sys_flag::kCompressed) != 0) {
    const auto method = protocol::compression_of(record.sys_flag);
    auto plain = method ? protocol::decompress(*method, record.body, kUnpackedBytesMax)
                        : std::unexpected(method.error());
    plain ? message.set_body(*std::move(plain)) : system.set_encoding(wire::GZIP);
  }
  system.mutable_digest()->set_type(wire::MD5);
  system.mutable_digest()->set_checksum(md5_of(message.body()));
}

}  // namespace

wire::MessageType type_of(const wire::SystemProperties& system) {
  if (system.type() == wire::TRANSACTION) return wire::TRANSACTION;
  if (system.has_due()) return wire::DELAY;
  if (!system.message_group().empty()) return wire::FIFO;
  if (system.has_priority()) return wire::PRIORITY;
  return system.lite().empty() ? wire::NORMAL : wire::LITE;
}

std::span<const wire::MessageType> types_taken_by(const protocol::TopicConfig& topic) {
  static constexpr std::array kTypes = {wire::NORMAL,      wire::FIFO, wire::DELAY,
                                        wire::TRANSACTION, wire::LITE, wire::PRIORITY};
  constexpr std::size_t kMixed = 4;
  if (const std::string_view name = topic.message_type(); !name.empty()) {
    for (const wire::MessageType& type : kTypes) {
      if (name == wire::MessageType_Name(type)) return {&type, 1};
    }
  }
  return std::span(kTypes).first(kMixed);
}

std::expected<void, Problem> check(const wire::Message& message, std::size_t body_bytes_max) {
  if (message.body().empty())
    return std::unexpected(Problem{wire::MESSAGE_BODY_EMPTY, "the body is empty"});
  if (message.body().size() > body_bytes_max) {
    return std::unexpected(Problem{wire::MESSAGE_BODY_TOO_LARGE,
                                   fmt::format("the body has {} bytes; maxMessageSize is {}",
                                               message.body().size(), body_bytes_max)});
  }
  GANTRY_TRY(check_system(message.system()));
  return check_properties(message);
}

std::string stored_properties(const wire::Message& message) {
  constexpr std::size_t kUsualBytes = 256;
  const wire::SystemProperties& system = message.system();
  std::string text;
  text.reserve(kUsualBytes);
  const auto add = [&](std::string_view name, std::string_view value) {
    if (!value.empty()) protocol::append_property(text, name, value);
  };
  const bool has_first_check =
      system.type() == wire::TRANSACTION && to_ms(system.first_check()) >= 1000;
  for (const wire::Property& one : message.properties()) {
    const bool is_replaced =
        (one.name() == property::kShardingKey && !system.message_group().empty()) ||
        (one.name() == property::kTraceContext && !system.trace_context().empty()) ||
        (one.name() == property::kCheckImmunityTime && has_first_check);
    if (!is_replaced) add(one.name(), one.value());
  }
  std::string keys;
  for (const std::string& key : system.keys()) keys.append(keys.empty() ? "" : " ").append(key);
  add(property::kUniqKey, system.message_id());
  add(property::kTags, system.tag());
  add(property::kKeys, keys);
  add(property::kShardingKey, system.message_group());
  add(property::kLiteTopic, system.lite());
  add(property::kTraceContext, system.trace_context());
  add(property::kBornHost, system.born_host());
  if (system.has_priority()) add(property::kPriority, std::to_string(system.priority()));
  if (system.has_due()) add(property::kTimerDeliverMs, std::to_string(to_ms(system.due())));
  if (system.type() != wire::TRANSACTION) return text;
  add(property::kTranMsg, "true");
  // gRPC producers have no producer group, so the topic name is used as one. The broker can then
  // send the transaction check to any producer of the topic.
  add(property::kProducerGroup, message.topic().name());
  if (has_first_check)
    add(property::kCheckImmunityTime, std::to_string(to_ms(system.first_check()) / 1000));
  return text;
}

SendRequest send_of(const wire::Message& message, std::string_view properties, const Clock& clock,
                    SendRequest send) {
  const wire::SystemProperties& system = message.system();
  send.producer_group = send.topic = message.topic().name();
  send.born_timestamp_ms = system.has_born() ? to_ms(system.born()) : clock.wall_ms();
  send.properties = properties;
  send.body = message.body();
  if (system.encoding() == wire::GZIP) send.sys_flag = protocol::sys_flag::kCompressed;
  return send;
}

void fill(wire::Message& message, const protocol::RecordView& record, std::string_view topic) {
  message.mutable_topic()->set_name(as_utf8(topic));
  wire::SystemProperties& system = *message.mutable_system();
  set(*system.mutable_born(), record.born_timestamp_ms);
  protocol::for_each_property(record.properties,
                              [&](std::string_view name, std::string_view value) {
                                fill_system(system, name, value);
                                if (is_system_property(name)) return;
                                wire::Property& added = *message.add_properties();
                                added.set_name(as_utf8(name));
                                added.set_value(as_utf8(value));
                              });
  if (system.message_id().empty())
    system.set_message_id(protocol::message_id(record.store_host, record.position));
  if (system.born_host().empty()) system.set_born_host(record.born_host.text());
  if (protocol::is_dlq_topic(topic)) {
    const auto origin = protocol::find_property(record.properties, property::kRetryTopic);
    system.mutable_origin()->set_topic(as_utf8(origin.value_or("")));
    system.mutable_origin()->set_message_id(system.message_id());
  }
  system.set_type(type_of(system));
  set(*system.mutable_stored(), record.store_timestamp_ms);
  system.set_store_host(record.store_host.text());
  system.set_queue_id(record.queue_id);
  system.set_queue_offset(record.queue_offset.v);
  system.set_attempt(std::clamp(record.reconsume_times, 0, INT32_MAX - 1) + 1);
  fill_body(message, record);
}

}  // namespace gantry::broker::grpc
