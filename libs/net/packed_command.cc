// SPDX-License-Identifier: Apache-2.0
#include "net/packed_command.h"

#include <cassert>
#include <cstdint>
#include <cstring>

#include "base/bytes.h"

namespace gantry::net {
namespace {

// The remark follows, then each field as a PackedField with its two texts, then the body and the
// run.
struct PackedHead {
  std::int32_t code, version, opaque, flag;
  std::uint32_t remark_bytes, fields, body_bytes, run_bytes;
  std::uint64_t proof;
  protocol::Language language;
  protocol::SerializeType serialize_type;
  bool has_remark, has_fields;
};

struct PackedField {
  std::uint32_t key_bytes, value_bytes;
};

std::uint32_t size32(const auto& range) {
  assert(range.size() <= protocol::kFrameBytesMax);
  return static_cast<std::uint32_t>(range.size());
}

char* put_text(char* at, std::string_view text) { return at + text.copy(at, text.size()); }

std::string_view take_text(std::string_view& from, std::size_t bytes) {
  assert(bytes <= from.size());
  const std::string_view text(from.data(), bytes);
  from.remove_prefix(bytes);
  return text;
}

template <class T>
T take_struct(std::string_view& from) {
  return load_raw<T>(take_text(from, sizeof(T)).data());
}

}  // namespace

void pack(const protocol::CommandView& command, std::string& out) {
  const std::string_view remark = command.remark.value_or("");
  const PackedHead head{.code = command.code,
                        .version = command.version,
                        .opaque = command.opaque,
                        .flag = command.flag,
                        .remark_bytes = size32(remark),
                        .fields = size32(command.ext.all()),
                        .body_bytes = size32(command.body),
                        .run_bytes = size32(command.run),
                        .proof = command.proof,
                        .language = command.language,
                        .serialize_type = command.serialize_type,
                        .has_remark = command.remark.has_value(),
                        .has_fields = command.ext.present()};
  const std::size_t begin = out.size();
  const std::size_t end = begin + sizeof head + head.fields * sizeof(PackedField) +
                          command.header_text_bytes() + head.body_bytes + head.run_bytes;
  out.resize_and_overwrite(end, [&](char* data, std::size_t) {
    char* at = put_text(store_raw(data + begin, head), remark);
    for (const auto& [key, value] : command.ext.all()) {
      at = store_raw(at, PackedField{size32(key), size32(value)});
      at = put_text(put_text(at, key), value);
    }
    put_text(put_text(at, command.body), command.run);
    return end;
  });
}

void unpack(std::string_view& packed, protocol::CommandView& out) {
  std::string_view rest = packed;
  const auto head = take_struct<PackedHead>(rest);
  out.code = head.code;
  out.version = head.version;
  out.opaque = head.opaque;
  out.flag = head.flag;
  out.language = head.language;
  out.serialize_type = head.serialize_type;
  out.remark.reset();
  if (head.has_remark) out.remark = take_text(rest, head.remark_bytes);
  out.ext.clear();
  if (head.has_fields) out.ext.set_present();
  for (std::uint32_t i = 0; i < head.fields; ++i) {
    const auto field = take_struct<PackedField>(rest);
    const std::string_view key = take_text(rest, field.key_bytes);
    out.ext.add(key, take_text(rest, field.value_bytes));
  }
  out.body = take_text(rest, head.body_bytes);
  out.run = take_text(rest, head.run_bytes);
  out.proof = head.proof;
  packed = rest;
}

}  // namespace gantry::net
