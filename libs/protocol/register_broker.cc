// SPDX-License-Identifier: Apache-2.0
#include "protocol/register_broker.h"

#include <algorithm>

#include "base/crc32.h"
#include "protocol/body_fields.h"
#include "protocol/codes.h"
#include "protocol/compression.h"
#include "protocol/register_broker_packed.h"

namespace gantry::protocol {
namespace {

// The text itself, plus each name twice: as a key and inside its value.
constexpr std::size_t kCopiesOfText = 3;

constexpr std::string_view kHaServerAddr = "haServerAddr";
constexpr std::string_view kMasterAddr = "masterAddr";

}  // namespace

template <class F, Is<RegisterBrokerBody> T>
void describe(F& f, T& t) {
  f("filterServerList", t.filter_server_list);
  f("topicConfigSerializeWrapper", t.topic_configs);
}

Result<std::string> RegisterBrokerBody::encode(bool compressed, std::int32_t version) const {
  if (!compressed) return encode_body(*this);
  const auto packed = GANTRY_TRY(pack_register_broker(*this, version));
  return deflated(packed);
}

Result<RegisterBrokerBody> RegisterBrokerBody::decode(std::string_view body, bool compressed,
                                                      std::int32_t version,
                                                      std::size_t room_bytes) {
  if (!compressed) {
    GANTRY_TRY(check_capacity_to_decode(body, 0, room_bytes));
    return decode_body<RegisterBrokerBody>("RegisterBrokerBody", body);
  }
  const auto packed = GANTRY_TRY(decompress(
      Compression::kZlib, body, std::min(kRegisterBodyBytesMax, room_bytes / kCopiesOfText)));
  return unpack_register_broker(packed, version, room_bytes);
}

Result<void> check_capacity_to_decode(std::string_view text, std::size_t packed_topics,
                                      std::size_t room_bytes) {
  constexpr std::size_t kValueBytes = 160, kObjectBytes = 320;
  const auto count = [&](char c) { return static_cast<std::size_t>(std::ranges::count(text, c)); };
  const std::size_t needed = kCopiesOfText * text.size() + kValueBytes * (count(',') + count('[')) +
                             kObjectBytes * (count('{') + packed_topics);
  if (needed <= room_bytes) return {};
  return make_error(ErrorCode::kBusy, "reading this registration may take " +
                                          std::to_string(needed >> 20U) + " MiB, but only " +
                                          std::to_string(room_bytes >> 20U) +
                                          " MiB of the NameServer's memory limit are free");
}

Result<Command> make_register_broker_request(RegisterBrokerHeader header,
                                             const RegisterBrokerBody& body, bool compressed) {
  auto bytes = GANTRY_TRY(body.encode(compressed, kVersion));
  header.compressed = compressed;
  header.body_crc32 = crc32_masked(bytes);
  Command command = make_request(RequestCode::kRegisterBroker, header);
  command.body = std::move(bytes);
  return command;
}

Result<RegisterBrokerBody> decode_register_broker_body(const RegisterBrokerHeader& header,
                                                       std::int32_t version, std::string_view body,
                                                       std::size_t room_bytes) {
  if (header.body_crc32 != 0 && crc32_masked(body) != header.body_crc32) {
    return make_error(ErrorCode::kCorrupt, "crc32 not match");
  }
  if (body.empty()) return RegisterBrokerBody{};
  return RegisterBrokerBody::decode(body, header.compressed, version, room_bytes);
}

void RegisterBrokerResponse::add_to(Command& response) const {
  if (ha_server_addr) response.with(std::string(kHaServerAddr), *ha_server_addr);
  if (master_addr) response.with(std::string(kMasterAddr), *master_addr);
  if (order_topic_conf && !order_topic_conf->table.empty()) {
    response.body = order_topic_conf->to_json();
  }
}

Result<RegisterBrokerResponse> RegisterBrokerResponse::from(const Command& response) {
  RegisterBrokerResponse out;
  if (const auto addr = response.find(kHaServerAddr)) out.ha_server_addr = std::string(*addr);
  if (const auto addr = response.find(kMasterAddr)) out.master_addr = std::string(*addr);
  if (response.body.empty()) return out;
  auto table = GANTRY_TRY(KVTable::from_json(response.body));
  if (!table.table.empty()) out.order_topic_conf = std::move(table);
  return out;
}

}  // namespace gantry::protocol
