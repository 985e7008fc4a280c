// SPDX-License-Identifier: Apache-2.0
// Messages as gRPC clients have them, and as they are stored. Pure functions.
#pragma once

#include <span>
#include <string>

#include "broker/frontend/grpc/values.h"
#include "protocol/record.h"
#include "protocol/topic_config.h"

namespace gantry::broker::grpc {

// By what the message carries. Only a transaction is known by what the client says.
wire::MessageType type_of(const wire::SystemProperties& system);
// A topic without the attribute message.type takes what MIXED takes.
std::span<const wire::MessageType> types_taken_by(const protocol::TopicConfig& topic);

// Why the message cannot be stored, whatever its topic is.
std::expected<void, Problem> check(const wire::Message& message, std::size_t body_bytes_max);
// Of a message that has passed check().
std::string stored_properties(const wire::Message& message);

// Everything but what belongs to one delivery. Compressed bodies are unpacked, because gRPC clients
// know other methods than remoting clients do.
void fill(wire::Message& message, const protocol::RecordView& record, std::string_view topic);

}  // namespace gantry::broker::grpc
