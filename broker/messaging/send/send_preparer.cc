// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/send/send_preparer.h"

#include <unistd.h>

#include "base/bytes.h"
#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/send/plain_messages.h"
#include "state/system_topics.h"

namespace gantry::broker {

std::uint64_t SharedSendSettings::update(const protocol::RecordHost& store_host,
                                         const BrokerProperties& properties) {
  if (current_->store_host != store_host || current_->properties.text() != properties.text()) {
    const std::scoped_lock lock(mutex_);
    current_ = std::make_shared<SendSettings>(SendSettings{++version_, store_host, properties});
  }
  return current_->version;
}

void SharedSendSettings::refresh(std::shared_ptr<const SendSettings>& known) const {
  if (known != nullptr && known->version == version_) return;
  const std::scoped_lock lock(mutex_);
  known = current_;
}

protocol::UniqueIdGenerator SharedSendSettings::make_ids(const protocol::RecordHost& store_host) {
  return {store_host, static_cast<std::uint32_t>(::getpid()), next_id_prefix_++};
}

void SharedSendSettings::set_skipped(std::string_view topic, bool is_skipped) {
  const std::size_t hash = StringHash()(topic);
  std::atomic<std::size_t>& slot = skipped_[hash % skipped_.size()];
  if ((slot == hash) != is_skipped) slot = is_skipped ? hash : 0;
}

bool SharedSendSettings::is_skipped(std::string_view topic) const {
  const std::size_t hash = StringHash()(topic);
  return skipped_[hash % skipped_.size()] == hash;
}

struct SendPreparer::Output {
  std::span<char> bytes;
  PreparedSend head;
  std::string& properties;  // a scratch buffer
  std::size_t used = sizeof(PreparedSend);
};

void SendPreparer::begin(const SendRequest& first) {
  shared_->refresh(settings_);
  const std::string_view topic = fields_.topic = first.topic;
  fields_.sys_flag = stored_sys_flag(first.sys_flag);
  fields_.born_host = first.born_host;
  fields_.store_host = settings_->store_host;
  fields_.reconsume_times = first.reconsume_times;
  if (!ids_) ids_ = shared_->make_ids(settings_->store_host);
  facts_.reset();
  if (topic.size() <= protocol::kTopicBytesMaxV1 && storage::has_plain_messages(topic) &&
      !state::is_forbidden_send_target(topic) && !shared_->is_skipped(topic)) {
    facts_.emplace(topic);
  }
}

std::size_t SendPreparer::prepare(SendRequest& send, std::span<char> out) {
  if (!facts_ || send.body.size() > out.size() || !properties_fit(send.properties)) return 0;
  thread_local std::string properties;
  Output output{.bytes = out,
                .head = {.settings_version = settings_->version,
                         .queue_id = send.queue_id,
                         .body_bytes = static_cast<std::uint32_t>(send.body.size()),
                         .properties_bytes = static_cast<std::uint32_t>(send.properties.size())},
                .properties = properties};
  fields_.born_timestamp_ms = send.born_timestamp_ms;
  if (send.batch) {
    auto items = protocol::decode_batch(send.body);
    if (!items) return 0;
    for (protocol::BatchItem& item : *items) {
      if (!add(send, item, output)) return 0;
    }
  } else {
    protocol::BatchItem item{send.flag, send.body, send.properties};
    if (!add(send, item, output)) return 0;
    send.body = item.body;
  }
  store_raw(out.data(), output.head);
  return output.used;
}

bool SendPreparer::add(const SendRequest& send, protocol::BatchItem& item, Output& output) {
  auto& [bytes, head, stored, used] = output;
  const ClientProperties properties =
      rewrite_properties(item.properties, settings_->properties, *ids_, clock_, stored);
  if (!is_plain(send, properties) || !properties_fit(stored)) return false;
  fields_.flag = item.flag;
  fields_.body = item.body;
  fields_.properties = stored;
  const std::size_t size = protocol::encoded_size(fields_);
  const auto facts = facts_->of(size, stored.size() + protocol::kCrcPropertyBytes,
                                {properties.tags, properties.keys, properties.uniq_key});
  if (!facts || used + sizeof(PreparedRecord) + size > bytes.size()) return false;

  char* const record = &bytes[used + sizeof(PreparedRecord)];
  store_raw(&bytes[used], PreparedRecord{*facts, protocol::prepare_record(fields_, record),
                                         static_cast<std::uint32_t>(item.body.size())});
  used += sizeof(PreparedRecord) + size;
  ++head.messages;
  head.largest_record_bytes = std::max(head.largest_record_bytes, facts->record_bytes);
  if (send.batch) return true;
  item.body = {record + protocol::body_offset(fields_), item.body.size()};
  head.uniq_key_at = static_cast<std::uint32_t>(used - facts->properties_bytes) +
                     static_cast<std::uint32_t>(properties.uniq_key.data() - stored.data());
  head.uniq_key_bytes = static_cast<std::uint32_t>(properties.uniq_key.size());
  head.type = immediate_type(send, properties);
  return true;
}

}  // namespace gantry::broker
