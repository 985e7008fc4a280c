// SPDX-License-Identifier: Apache-2.0
// Turns sends into PreparedSends. It reads none of the broker's state, so it can run on any thread.
// It handles only plain messages. MessageSender::send() handles the others, and finds the error in
// an invalid send.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <span>

#include "broker/messaging/append/client_properties.h"
#include "broker/messaging/append/prepared_send.h"
#include "broker/messaging/append/send_request.h"
#include "protocol/batch.h"
#include "storage/plain_facts.h"

namespace gantry::broker {

// The broker's settings that become part of each record.
struct SendSettings {
  std::uint64_t version = 0;
  protocol::RecordHost store_host;
  BrokerProperties properties;
};

// Shares the current SendSettings with other threads.
class SharedSendSettings {
 public:
  explicit SharedSendSettings(std::uint32_t random) : next_id_prefix_(random) {}

  // Publishes the settings if they have changed, and returns their version. Shard only.
  std::uint64_t update(const protocol::RecordHost& store_host, const BrokerProperties& properties);
  // Replaces `known` if it is null or outdated.
  void refresh(std::shared_ptr<const SendSettings>& known) const;
  // Returns a generator of unique keys, which differ from those of all earlier generators.
  protocol::UniqueIdGenerator make_ids(const protocol::RecordHost& store_host);
  // A hint that the shard discards the topic's prepared sends, so that preparing them is a waste.
  void set_skipped(std::string_view topic, bool is_skipped);
  bool is_skipped(std::string_view topic) const;

 private:
  mutable std::mutex mutex_;  // the shard is the only writer of current_, and reads without it
  std::shared_ptr<const SendSettings> current_ = std::make_shared<SendSettings>();
  std::atomic<std::uint64_t> version_ = 0;
  std::atomic<std::uint32_t> next_id_prefix_;
  std::array<std::atomic<std::size_t>, 1024> skipped_{};  // a lossy table of hashed topic names
};

class SendPreparer {
 public:
  SendPreparer(std::shared_ptr<SharedSendSettings> shared, const Clock& clock)
      : shared_(std::move(shared)), clock_(clock) {}

  // Begins a run of sends that differ from `first` only in queue id, born time, properties and
  // body. It also fetches the current settings.
  void begin(const SendRequest& first);
  // Writes the PreparedSend to `out` and returns its size. Returns 0 if the send cannot be prepared
  // or does not fit. For a single message, it points `send.body` at the copy in `out`.
  std::size_t prepare(SendRequest& send, std::span<char> out);

 private:
  struct Output;
  bool add(const SendRequest& send, protocol::BatchItem& item, Output& output);

  const std::shared_ptr<SharedSendSettings> shared_;
  const Clock& clock_;
  std::shared_ptr<const SendSettings> settings_;
  std::optional<protocol::UniqueIdGenerator> ids_;
  protocol::RecordFields fields_;
  std::optional<storage::TopicFacts> facts_;  // nullopt if no send to the topic can be prepared
};

}  // namespace gantry::broker
