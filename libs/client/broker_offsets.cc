// SPDX-License-Identifier: Apache-2.0

#include "base/decimal.h"
#include "client/broker.h"
#include "client/broker_calls.h"
#include "protocol/json_lenient.h"

namespace gantry::client {
namespace {

template <class Integer>
bool read_integer(std::string_view text, Integer& value) {
  const auto number = take_leading_number<Integer>(text);
  value = number.value_or(value);
  return number.has_value();
}

bool add_offset(protocol::JsonNode entry, Broker::Offsets& offsets) {
  std::int32_t id = 0;
  return read_integer(entry.key(), id) && read_integer(entry.text(), offsets[id]);
}

// `take` gets each entry of the response's offsetTable, and returns whether it is valid.
template <class Take>
Result<void> read_offset_table(const Result<protocol::Command>& answer, const std::string& who,
                               Take take) {
  if (!answer) return std::unexpected(answer.error());
  const auto document = protocol::JsonDocument::parse(answer->body);
  const auto table = document ? document->root().member("offsetTable") : std::nullopt;
  if (table && table->for_each(take)) return {};
  return make_error(ErrorCode::kCorrupt, who + ": the table of offsets cannot be decoded");
}

}  // namespace

Result<Broker::ConsumerOffsets> Broker::consumer_offsets() {
  ConsumerOffsets all;
  const auto take = [&](protocol::JsonNode queues) {
    const std::string key(queues.key());
    const std::size_t at = key.find('@');
    Offsets& offsets = all[{key.substr(0, at), key.substr(at + 1)}];
    return queues.for_each([&](protocol::JsonNode entry) { return add_offset(entry, offsets); });
  };
  const auto answer =
      ask(protocol::Command::request(to_int(protocol::RequestCode::kGetAllConsumerOffset)));
  GANTRY_TRY(read_offset_table(answer, who_, take));
  return all;
}

Result<Broker::Offsets> Broker::delay_offsets() {
  Offsets all;
  const auto take = [&](protocol::JsonNode entry) { return add_offset(entry, all); };
  const auto answer =
      ask(protocol::Command::request(to_int(protocol::RequestCode::kGetAllDelayOffset)));
  GANTRY_TRY(read_offset_table(answer, who_, take));
  return all;
}

}  // namespace gantry::client
