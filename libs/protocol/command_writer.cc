// SPDX-License-Identifier: Apache-2.0
// Writes JSON headers, with members in alphabetical order as Java writes them.
#include <array>
#include <cassert>
#include <charconv>
#include <cstring>
#include <utility>

#include "base/bytes.h"
#include "base/utf8.h"
#include "protocol/command.h"
#include "protocol/json_escape.h"

namespace gantry::protocol {
namespace {

constexpr std::size_t kLengths = 8;       // the length field, and serialize type with header length
constexpr std::size_t kNumberBytes = 20;  // the longest int64, with its sign

[[gnu::always_inline]] inline char* put_raw(char* at, std::string_view text) {
  if (!text.empty()) std::memcpy(at, text.data(), text.size());
  return at + text.size();
}

char* put_decimal(char* at, std::int64_t value) {
  if (value < 0 || value > 9) return std::to_chars(at, at + kNumberBytes, value).ptr;
  *at = static_cast<char>('0' + value);
  return at + 1;
}

char* put_frame_begin(char* at, std::int32_t code) {
  at = put_raw(at, std::string_view("\0\0\0\0\0\0\0\0{\"code\":", kLengths + 8));
  return put_raw(put_decimal(at, code), ",\"extFields\":{");
}

char* put_header_end(char* at, std::int32_t version) {
  at = put_raw(at, ",\"serializeTypeCurrentRPC\":\"JSON\",\"version\":");
  return put_raw(put_decimal(at, version), "}");
}

void append_string(std::string& out, std::string_view text) {
  out += '"';
  append_json_escaped(out, text);
  out += '"';
}

void set_lengths(std::string& out, std::size_t begin, std::size_t body_size) {
  const std::size_t header_size = out.size() - begin - kLengths;
  char* const lengths = out.data() + begin;
  store_be(lengths, static_cast<std::uint32_t>(4 + header_size + body_size));
  store_be(lengths + 4, static_cast<std::uint32_t>(header_size));  // type JSON is 0
}

}  // namespace

ResponseWriter::ResponseWriter(std::string& out, std::int32_t code, std::int32_t opaque)
    : out_(out), frame_begin_(out.size()), opaque_(opaque) {
  end_ = put_frame_begin(end_, code);
}

void ResponseWriter::flush() {
  out_.append(buffer_.data(), static_cast<std::size_t>(end_ - buffer_.data()));
  end_ = buffer_.data();
}

[[gnu::always_inline]] inline char* ResponseWriter::room() {
  if (end_ > buffer_.data() + buffer_.size() - kStepBytesMax) flush();
  return end_;
}

[[gnu::always_inline]] inline char* ResponseWriter::begin_field(char* at, std::string_view key) {
  if (!std::exchange(first_ext_, false)) *at++ = ',';
  return put_raw(put_raw(put_raw(at, "\""), key), "\":\"");
}

void ResponseWriter::ext(std::string_view key, std::string_view value) {
  if (key.size() + value.size() <= kTextBytesMax && is_plain_json_text(value)) {
    end_ = put_raw(put_raw(begin_field(room(), key), value), "\"");
    return;
  }
  flush();
  if (!std::exchange(first_ext_, false)) out_ += ',';
  append_string(out_, key);
  out_ += ':';
  append_string(out_, value);
}

void ResponseWriter::ext(std::string_view key, std::int64_t value) {
  assert(key.size() <= kTextBytesMax);
  end_ = put_raw(put_decimal(begin_field(room(), key), value), "\"");
}

void ResponseWriter::close_ext() {
  if (!std::exchange(ext_open_, false)) return;
  end_ = put_decimal(put_raw(room(), "},\"flag\":1,\"language\":\"CPP\",\"opaque\":"), opaque_);
}

void ResponseWriter::remark(std::string_view text) {
  close_ext();
  end_ = put_raw(room(), ",\"remark\":");
  if (text.size() <= kTextBytesMax && is_plain_json_text(text)) {
    end_ = put_raw(put_raw(put_raw(end_, "\""), text), "\"");
    return;
  }
  flush();
  append_string(out_, utf8_prefix(text, kRemarkBytesMax));
}

void ResponseWriter::finish(std::size_t body_size) {
  close_ext();
  end_ = put_header_end(room(), kVersion);
  flush();
  set_lengths(out_, frame_begin_, body_size);
}

void encode(const Command& command, std::string& out) {
  const std::size_t begin = out.size();
  std::array<char, 128> piece;
  out.append(piece.data(), put_frame_begin(piece.data(), command.code));
  bool first = true;
  for (const auto& [key, value] : command.ext) {
    if (!first) out += ',';
    first = false;
    append_string(out, key);
    out += ':';
    append_string(out, value);
  }
  char* at = put_decimal(put_raw(piece.data(), "},\"flag\":"), command.flag);
  at = put_raw(put_raw(at, ",\"language\":\""), language_name(command.language));
  out.append(piece.data(), put_decimal(put_raw(at, "\",\"opaque\":"), command.opaque));
  if (command.remark) {
    out += ",\"remark\":";
    append_string(out, utf8_prefix(*command.remark, kRemarkBytesMax));
  }
  out.append(piece.data(), put_header_end(piece.data(), command.version));
  set_lengths(out, begin, command.body.size());
  out += command.body;
}

}  // namespace gantry::protocol
