// SPDX-License-Identifier: Apache-2.0
// The results of sends in a compact form, which the shard writes and a socket thread turns into
// response frames. Pure functions.
#pragma once

#include <string>

#include "broker/messaging/send/message_sender.h"
#include "protocol/send_answer.h"

namespace gantry::broker {

// Appends one result to `results`. Returns an upper bound of its frame's size, without
// SendResponseWriter::fixed_bytes_max().
std::size_t append_send_result(std::string& results, std::int32_t opaque, const SentView& sent,
                               const protocol::RecordHost& store_host);

// Appends a frame for each of the `results` to `out`.
void encode_send_results(std::string_view results, const protocol::SendResponseWriter& writer,
                         std::string& out);

}  // namespace gantry::broker
