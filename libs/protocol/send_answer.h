// SPDX-License-Identifier: Apache-2.0
// The response frame of a send. It equals ResponseWriter's output byte for byte, but is built in
// one step, because a broker writes one for every message. Plain value; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/types.h"

namespace gantry::protocol {

struct SendAnswer {
  std::int32_t opaque = 0;
  std::string_view message_ids;  // hexadecimal digits and commas
  std::int32_t queue_id = 0;
  QueueOffset queue_offset;
  std::string_view uniq_key;         // left out when empty
  std::string_view recall_handle{};  // left out when empty
};

class SendResponseWriter {
 public:
  SendResponseWriter(std::string_view region, bool trace_on);
  bool is_for(std::string_view region, bool trace_on) const {
    return region == region_ && trace_on == trace_on_;
  }
  // An upper bound of a frame's size without its message ids, key and handle.
  std::size_t fixed_bytes_max() const;
  // Appends the frame.
  void write(const SendAnswer& answer, std::string& out) const;

 private:
  void write_piecewise(const SendAnswer& answer, std::string& out) const;

  std::string region_;
  bool trace_on_ = false;
  std::string head_;  // from the length field to the message ids
};

}  // namespace gantry::protocol
