// SPDX-License-Identifier: Apache-2.0
#include "protocol/request_run.h"

#include <cassert>
#include <optional>

namespace gantry::protocol {
namespace {

struct JsonFrame {
  std::string_view header, body;
  std::size_t bytes = 0;
};

// Returns the first frame, if it is complete and has a JSON header that is short enough for a run.
std::optional<JsonFrame> first_json_frame(std::string_view frames) {
  constexpr std::size_t kPrefixBytes = 8;
  if (frames.size() < kPrefixBytes) return std::nullopt;
  const std::size_t bytes = std::size_t{4} + load_be<std::uint32_t>(frames.data());
  // The highest byte is the header's type, which is 0 for JSON.
  const std::size_t header = load_be<std::uint32_t>(frames.data() + 4);
  if (header > RunBuilder::kHeaderBytesMax || kPrefixBytes + header > bytes ||
      bytes > frames.size())
    return std::nullopt;
  const char* const body = frames.data() + kPrefixBytes + header;
  return JsonFrame{{body - header, body}, {body, frames.data() + bytes}, bytes};
}

}  // namespace

void RequestRun::restore(CommandView& request) const {
  request.opaque = entry_.opaque;
  request.body = part(entry_.body);
  request.proof = 0;  // it covers only the first request's signature
  for (std::size_t i = 0; i < entry_.fields.size(); ++i) {
    if (entry_.fields[i].at != 0) request.ext.add((*entry_.keys)[i], part(entry_.fields[i]));
  }
}

RunBuilder::RunBuilder(std::string_view frames) : frames_(frames.substr(0, kInputBytesMax)) {
  const auto first = first_json_frame(frames_);
  if (first && first->bytes < frames_.size())
    header_bytes_ = first->header.copy(header_.data(), header_.size());
}

void RunBuilder::attach_lone(CommandView& request, std::span<char> buffer,
                             std::size_t prepared_bytes) {
  RequestRun::Entry entry{};
  entry.opaque = request.opaque;
  entry.prepared = {sizeof entry, static_cast<std::uint32_t>(prepared_bytes)};
  entry.bytes = entry.prepared.at + entry.prepared.size;
  store_raw(buffer.data(), entry);
  request.run = {buffer.data(), entry.bytes};
}

std::size_t RunBuilder::build(CommandView& first, const VaryingKeys& keys, const Prepare& prepare,
                              std::span<char> buffer, std::size_t requests_max) const {
  using Entry = RequestRun::Entry;
  assert(buffer.size() >= kReservedBytes && requests_max <= kRequestsMax);
  char* const prepared_limit = buffer.data() + buffer.size() - kReservedBytes;
  char* entry = buffer.data();
  HeaderValues values{first.opaque};
  for (std::size_t i = 0; i < keys.size(); ++i) values.fields[i] = first.ext.get(keys[i]);

  // Completes the entry, whose values end at `end`.
  const auto add = [&](std::string_view body, char* end) {
    const std::string_view prepared(end,
                                    prepare(values, body, {end, std::max(end, prepared_limit)}));
    end += prepared.size();
    const auto part_of = [&](std::string_view text) {
      const bool is_inside =
          std::greater()(text.data(), entry) && std::less_equal()(text.data(), end);
      return RequestRun::Part{is_inside ? static_cast<std::uint32_t>(text.data() - entry) : 0,
                              static_cast<std::uint32_t>(text.size())};
    };
    if (entry != buffer.data() && part_of(body).at == 0) {
      body = {end, body.copy(end, body.size())};
      end += body.size();
    }
    const auto& [a, b, c, d] = values.fields;
    store_raw(entry, Entry{static_cast<std::uint32_t>(end - entry),
                           values.opaque,
                           part_of(prepared),
                           part_of(body),
                           {part_of(a), part_of(b), part_of(c), part_of(d)},
                           &keys});
    entry = end;
  };

  add(first.body, entry + sizeof(Entry));
  std::size_t used = std::size_t{4} + load_be<std::uint32_t>(frames_.data());
  if (header_bytes_ > 0) {
    const HeaderShape shape({header_.data(), header_bytes_}, first.body.data() - header_bytes_,
                            first, keys);
    for (std::size_t requests = 1; requests < requests_max; ++requests) {
      const auto frame = first_json_frame(frames_.substr(used));
      char* const end = frame ? shape.match(frame->header, values, entry + sizeof(Entry)) : nullptr;
      if (end == nullptr) break;
      add(frame->body, end);
      used += frame->bytes;
    }
  }
  first.run = {buffer.data(), entry};
  return used;
}

}  // namespace gantry::protocol
