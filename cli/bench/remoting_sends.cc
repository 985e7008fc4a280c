// SPDX-License-Identifier: Apache-2.0
// A benchmark measures its client if that is slower than the broker. So this channel builds one
// request, changes only the fields that differ, and reads responses in place.
#include <algorithm>
#include <cassert>
#include <charconv>
#include <list>
#include <unordered_map>
#include <utility>

#include "base/bytes.h"
#include "cli/bench/link.h"
#include "cli/bench/send_channel.h"
#include "protocol/batch.h"

namespace gantry::cli {
namespace {

// The requests in flight to one broker.
class BrokerSends final : private Link::Handler {
 public:
  BrokerSends(runtime::Shard& shard, const std::string& address, const ProduceLoadOptions& options)
      : link_(shard, *this, address, options.security.layer, options.timeout) {}

  const std::string& address() const { return link_.address(); }

  void send(protocol::Command& request, SendChannel::Done done) {
    request.opaque = opaque_ = opaque_ == INT32_MAX ? 0 : opaque_ + 1;
    in_flight_.emplace(opaque_, std::move(done));
    protocol::encode(request, link_.output());
    link_.expect_response();
  }

 private:
  Result<std::size_t> on_input(std::span<char> bytes) override {
    constexpr std::size_t kLengthBytes = 4;
    protocol::CommandView response;
    std::size_t used = 0;
    while (bytes.size() - used >= kLengthBytes) {
      const std::size_t length = load_be<std::uint32_t>(bytes.data() + used);
      if (length > protocol::kFrameBytesMax) {
        return make_error(ErrorCode::kCorrupt, "a frame is too long");
      }
      if (bytes.size() - used - kLengthBytes < length) break;
      GANTRY_TRY(protocol::decode(bytes.subspan(used + kLengthBytes, length), response));
      used += kLengthBytes + length;
      if (response.is_response()) on_response(response);
    }
    return used;
  }

  void on_response(const protocol::CommandView& response) {
    auto entry = in_flight_.extract(response.opaque);
    if (entry.empty()) return;
    link_.got_response();
    if (response.code == protocol::to_int(protocol::ResponseCode::kSuccess)) {
      return entry.mapped()({});
    }
    const auto receipt =
        client::parse_send_answer(protocol::to_command(response), {}, "broker " + address());
    entry.mapped()(receipt ? Result<void>() : std::unexpected(receipt.error()));
  }

  void on_lost(const Error& error) override {
    for (auto& [opaque, done] : std::exchange(in_flight_, {})) done(std::unexpected(error));
  }

  std::int32_t opaque_ = 0;
  std::unordered_map<std::int32_t, SendChannel::Done> in_flight_;
  Link link_;
};

class RemotingSends final : public SendChannel {
 public:
  RemotingSends(runtime::Shard& shard, const ProduceLoadOptions& options,
                protocol::UniqueIdGenerator ids)
      : shard_(shard), options_(options), ids_(std::move(ids)) {}

  void send(const client::OutgoingMessage& message, std::int64_t copies,
            const client::QueueAddress& target, std::int64_t now_ms, Done done) override {
    if (request_.ext.empty()) request_ = first_request(message);
    field("b") = target.queue.topic;
    set_number(field("e"), target.queue.queue_id);
    set_number(field("g"), now_ms);
    field("i") = *client::property_text(message, ids_.next(now_ms));
    field("n") = target.queue.broker_name;
    if (options_.batch > 1) {
      request_.body.clear();
      for (std::int64_t i = 0; i < copies; ++i) {
        const auto own = client::property_text(message, ids_.next(now_ms));
        protocol::append_batch_item(request_.body, {message.flag, message.body, *own});
      }
    }
    if (!options_.security.sign) return broker(target.address).send(request_, std::move(done));
    protocol::Command with_signature = request_;
    options_.security.sign(with_signature);
    broker(target.address).send(with_signature, std::move(done));
  }

 private:
  protocol::Command first_request(const client::OutgoingMessage& message) const {
    constexpr std::string_view kGroup = "GANTRY_BENCH_PRODUCER";
    if (options_.batch > 1) return client::send_batch_request(message, {}, {}, {}, kGroup, 0);
    protocol::Command request = client::send_request(message, {}, {}, kGroup, 0);
    if (options_.is_application) {
      request.language = protocol::Language::kJava;
      std::erase_if(request.ext, [](const auto& entry) {
        return entry.first == "l" || entry.first == "lo";  // the Java client omits them
      });
    }
    return request;
  }

  std::string& field(std::string_view name) {
    const auto found = std::ranges::find_if(request_.ext, [&](const auto& entry) {
      return entry.first.front() == name.front() && entry.first == name;
    });
    assert(found != request_.ext.end());
    return found->second;
  }

  static void set_number(std::string& text, std::int64_t number) {
    char digits[20];
    text.assign(digits, std::to_chars(digits, digits + sizeof digits, number).ptr);
  }

  BrokerSends& broker(const std::string& address) {
    const auto found = std::ranges::find(brokers_, address, &BrokerSends::address);
    return found != brokers_.end() ? *found : brokers_.emplace_back(shard_, address, options_);
  }

  runtime::Shard& shard_;
  const ProduceLoadOptions& options_;
  protocol::UniqueIdGenerator ids_;
  protocol::Command request_;
  std::list<BrokerSends> brokers_;
};

}  // namespace

std::unique_ptr<SendChannel> make_remoting_sends(runtime::Shard& shard,
                                                 const ProduceLoadOptions& options,
                                                 protocol::UniqueIdGenerator ids) {
  return std::make_unique<RemotingSends>(shard, options, std::move(ids));
}

}  // namespace gantry::cli
