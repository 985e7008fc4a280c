// SPDX-License-Identifier: Apache-2.0
// One RocketMQ remoting command: the frame and its header, decoded without allocation (CommandView)
// or owned (Command). Format: docs/reference/protocol/remoting.md. Pure: no I/O, threads or clock.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace gantry::protocol {

// The limit includes the length field. A larger frame closes the connection.
inline constexpr std::size_t kFrameBytesMax = 16777216;
inline constexpr std::int32_t kFlagResponse = 1;
inline constexpr std::int32_t kFlagOneway = 2;
// The version that Gantry reports: the ordinal of RocketMQ release 5.3.3.
inline constexpr std::int32_t kVersion = 479;

enum class SerializeType : std::uint8_t { kJson = 0, kRocketmq = 1 };

enum class Language : std::uint8_t {
  kJava = 0,
  kCpp = 1,
  kDotnet = 2,
  kPython = 3,
  kDelphi = 4,
  kErlang = 5,
  kRuby = 6,
  kOther = 7,
  kHttp = 8,
  kGo = 9,
  kPhp = 10,
  kOms = 11,
  kRust = 12,
  kNodeJs = 13,
  kUnknown = 127,
};
// Names as RocketMQ spells them; kUnknown is written as "OTHER", which every reader knows.
std::string_view language_name(Language language);
Language language_from_name(std::string_view name);  // kUnknown for a name that is not in the list
Language language_from_code(std::int64_t code);      // kUnknown for a number out of range

struct ExtField {
  std::string_view key;
  std::string_view value;
};

// Lookups are linear, so a header with more fields or a longer key does not decode. Repeated keys
// and nulls count as fields.
inline constexpr std::size_t kExtFieldsMax = 512;
inline constexpr std::size_t kExtKeyBytesMax = 255;

// The extFields of a decoded command, as views into the frame and in the order received. If a key
// is repeated, the last value wins. Nulls are dropped; numbers and booleans are kept as text. A
// handler that needs most fields should iterate over all() once; find() is for occasional lookups.
class ExtFields {
 public:
  void add(std::string_view key, std::string_view value);
  void erase(std::string_view key);
  void clear();
  std::span<const ExtField> all() const;
  bool present() const { return present_; }  // false if the header has no extFields member
  void set_present() { present_ = true; }

  std::optional<std::string_view> find(std::string_view key) const {
    const ExtField* const field = lookup(key);
    return field == nullptr ? std::nullopt : std::optional(field->value);
  }
  std::string_view get(std::string_view key) const {  // "" when absent
    const ExtField* const field = lookup(key);
    return field == nullptr ? std::string_view() : field->value;
  }
  bool get_bool(std::string_view key, bool fallback) const;
  // Return nullopt if the field is absent or is not a decimal integer that fits the type.
  std::optional<std::int32_t> get_int32(std::string_view key) const;
  std::optional<std::int64_t> get_int64(std::string_view key) const;

 private:
  static constexpr std::size_t kInline = 24;
  static std::size_t slot_of(std::string_view key);
  const ExtField* lookup(std::string_view key) const {
    const std::size_t slot = slot_of(key);
    return (seen_ >> slot & 1U) == 0 ? nullptr : search(key, first_in_[slot]);
  }
  const ExtField* search(std::string_view key, std::size_t likely_index) const;
  void add_slow(std::string_view key, std::string_view value);

  std::array<ExtField, kInline> inline_;  // the first inline_count_ are set
  std::size_t inline_count_ = 0;
  std::vector<ExtField> spill_;  // all fields, once there are more than kInline
  std::uint64_t seen_ = 0;       // one bit per occupied slot; a clear bit skips the search
  std::array<std::uint8_t, 64> first_in_{};  // per slot, the likely index of its first key in all()
  bool present_ = false;
};

inline std::size_t ExtFields::slot_of(std::string_view key) {
  if (key.empty()) return 0;
  const std::size_t first = static_cast<unsigned char>(key.front());
  const std::size_t last = static_cast<unsigned char>(key.back());
  // With these factors, no two keys of a send, a pull, a pop or an ack share a slot.
  return (2 * first + 3 * last + key.size()) & 63U;
}

inline void ExtFields::add(std::string_view key, std::string_view value) {
  const std::size_t slot = slot_of(key), index = inline_count_;
  if ((seen_ >> slot & 1U) == 0 && index < kInline) [[likely]] {
    seen_ |= std::uint64_t{1} << slot;
    inline_[index] = {key, value};
    inline_count_ = index + 1;
    first_in_[slot] = static_cast<std::uint8_t>(index);
    return;
  }
  add_slow(key, value);
}

inline void ExtFields::clear() {
  inline_count_ = 0;
  spill_.clear();
  seen_ = 0;
  present_ = false;
}

inline std::span<const ExtField> ExtFields::all() const {
  if (spill_.empty()) [[likely]]
    return {inline_.data(), inline_count_};
  return spill_;
}

// Valid as long as the frame's bytes are. Reusable: decode() resets it and keeps its capacity.
struct CommandView {
  std::int32_t code = 0;
  Language language = Language::kJava;
  std::int32_t version = 0;
  std::int32_t opaque = 0;
  std::int32_t flag = 0;
  SerializeType serialize_type = SerializeType::kJson;
  std::optional<std::string_view> remark;
  ExtFields ext;
  std::string_view body;
  const char* opaque_text = nullptr;  // where a JSON header has the value of `opaque`, if known
  // A server's decoder can attach the next two. decode() clears them.
  std::string_view run;     // the bytes of the RequestRun that this request begins
  std::uint64_t proof = 0;  // identifies a password that matches the signature; 0 if unchecked

  bool is_response() const { return (flag & kFlagResponse) != 0; }
  bool is_oneway() const { return (flag & kFlagOneway) != 0; }
  // The total size of the remark and of the fields' keys and values.
  std::size_t header_text_bytes() const {
    std::size_t bytes = remark.value_or("").size();
    for (const ExtField& field : ext.all()) bytes += field.key.size() + field.value.size();
    return bytes;
  }
};

// Decodes one frame without its 4-byte length field. JSON strings are unescaped in place: `frame`
// is modified and must outlive `out`. Fails with kCorrupt, which gives the reason and the byte.
Result<void> decode(std::span<char> frame, CommandView& out);

// An owned command, for outgoing requests and for responses that are not on the hot path.
struct Command {
  std::int32_t code = 0;
  Language language = Language::kCpp;
  std::int32_t version = kVersion;
  std::int32_t opaque = 0;
  std::int32_t flag = 0;
  std::optional<std::string> remark;
  std::vector<std::pair<std::string, std::string>> ext;
  std::string body;

  static Command request(std::int32_t code);
  static Command response(std::int32_t code, std::string remark = {});
  Command& with(std::string key, std::string value) &;
  Command&& with(std::string key, std::string value) &&;
  Command& with(std::string key, std::int64_t value) &;
  Command&& with(std::string key, std::int64_t value) &&;

  std::optional<std::string_view> find(std::string_view key) const;
  bool is_response() const { return (flag & kFlagResponse) != 0; }
};
// Copies a view, for responses that outlive the frame.
Command to_command(const CommandView& view);
// The view is valid as long as the command is.
CommandView to_view(const Command& command);

// Longer remarks are truncated when written: they are for people, and a header's length is 24 bits.
inline constexpr std::size_t kRemarkBytesMax = 65536;

// Appends the whole frame, length field included, with a JSON header; extFields values are always
// JSON strings and "extFields" is always present.
void encode(const Command& command, std::string& out);

// Hot path: appends a response frame piece by piece without building a Command.
//   ResponseWriter w(out, code, opaque); w.ext("queueId", 3); w.remark("FOUND");
//   w.finish(body_size); then append exactly body_size bytes to `out`.
// Nothing else may append to `out` before finish().
class ResponseWriter {
 public:
  ResponseWriter(std::string& out, std::int32_t code, std::int32_t opaque);
  ResponseWriter(const ResponseWriter&) = delete;
  ResponseWriter& operator=(const ResponseWriter&) = delete;
  // The value is escaped. The key is not, because it is one of Gantry's own names.
  void ext(std::string_view key, std::string_view value);
  void ext(std::string_view key, std::int64_t value);
  // Escaped, truncated to kRemarkBytesMax; call after the last ext().
  void remark(std::string_view text);
  void finish(std::size_t body_size);

 private:
  static constexpr std::size_t kTextBytesMax = 128, kStepBytesMax = 2 * kTextBytesMax;

  char* room();  // returns where the next kStepBytesMax bytes can go
  void flush();
  char* begin_field(char* at, std::string_view key);
  void close_ext();

  std::string& out_;
  std::array<char, 3 * kStepBytesMax> buffer_;  // most headers reach `out_` in one append
  char* end_ = buffer_.data();
  std::size_t frame_begin_;
  std::int32_t opaque_;
  bool ext_open_ = true;
  bool first_ext_ = true;
};

// Encodes with the fixed-width ROCKETMQ binary header, for Gantry's client and for tests (responses
// are always JSON). Code and version are truncated to their low 16 bits. Keys longer than 32767
// bytes are omitted.
void encode_rocketmq(const Command& command, std::string& out);

}  // namespace gantry::protocol
