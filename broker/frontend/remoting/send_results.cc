// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/remoting/send_results.h"

#include "base/bytes.h"
#include "protocol/message_id.h"

namespace gantry::broker {
namespace {

// The positions and the three texts follow it.
struct PackedResult {
  QueueOffset queue_offset;
  std::int32_t opaque, queue_id;
  std::uint32_t positions, ids_bytes, key_bytes, handle_bytes;
  protocol::RecordHost store_host;
};

}  // namespace

std::size_t append_send_result(std::string& results, std::int32_t opaque, const SentView& sent,
                               const protocol::RecordHost& store_host) {
  const auto size_of = [](const auto& range) { return static_cast<std::uint32_t>(range.size()); };
  const std::size_t text_bytes = sent.uniq_key.size() + sent.recall_handle.size();
  const std::size_t begin = results.size();
  const std::size_t end = begin + sizeof(PackedResult) + sent.positions.size_bytes() +
                          sent.message_ids.size() + text_bytes;
  results.resize_and_overwrite(end, [&](char* data, std::size_t) {
    char* at =
        store_raw(data + begin,
                  PackedResult{sent.queue_offset, opaque, sent.queue_id, size_of(sent.positions),
                               size_of(sent.message_ids), size_of(sent.uniq_key),
                               size_of(sent.recall_handle), store_host});
    for (const LogPosition position : sent.positions) at = store_raw(at, position);
    at += sent.message_ids.copy(at, sent.message_ids.size());
    at += sent.uniq_key.copy(at, sent.uniq_key.size());
    sent.recall_handle.copy(at, sent.recall_handle.size());
    return end;
  });
  constexpr std::size_t kEscapeBytesMax = 6;
  const std::size_t id_bytes = 2 * (store_host.encoded_bytes() + sizeof(LogPosition)) + 1;
  return sent.positions.size() * id_bytes + sent.message_ids.size() + kEscapeBytesMax * text_bytes;
}

void encode_send_results(std::string_view results, const protocol::SendResponseWriter& writer,
                         std::string& out) {
  const auto take = [&](std::size_t bytes) {
    const std::string_view taken(results.data(), bytes);
    results.remove_prefix(bytes);
    return taken;
  };
  thread_local std::string ids;
  while (!results.empty()) {
    const auto result = load_raw<PackedResult>(take(sizeof(PackedResult)).data());
    ids.clear();
    for (std::uint32_t i = 0; i < result.positions; ++i) {
      if (i > 0) ids.push_back(',');
      protocol::append_message_id(ids, result.store_host,
                                  load_raw<LogPosition>(take(sizeof(LogPosition)).data()));
    }
    writer.write(
        {result.opaque, result.positions > 0 ? ids : take(result.ids_bytes), result.queue_id,
         result.queue_offset, take(result.key_bytes), take(result.handle_bytes)},
        out);
  }
}

}  // namespace gantry::broker
