// SPDX-License-Identifier: Apache-2.0
#include "backup/record_check.h"

#include <fmt/core.h>

#include "base/bytes.h"
#include "errors/cause.h"
#include "protocol/record.h"

namespace gantry::backup {
namespace {

Result<void> verify(std::string_view bytes, std::int64_t position, bool is_own) {
  using enum protocol::ChecksumPolicy;
  const auto record = GANTRY_TRY(protocol::decode_record(bytes));
  if (record.position.v != position)
    return make_error(ErrorCode::kCorrupt, "the record is at the wrong position");
  return protocol::verify_checksum(record, is_own ? kRecordChecksum : kBodyCrc);
}

}  // namespace

Result<void> RecordCheck::add(std::int64_t position, std::string_view piece) {
  if (position < skipped_until_) return {};
  if (position % file_bytes_ == 0) rest_.clear();
  const std::int64_t file_end = position - position % file_bytes_ + file_bytes_;
  position -= std::ssize(rest_);
  std::string_view left = rest_.append(piece);
  while (left.size() >= protocol::kBlankHeaderBytes) {
    const auto size = load_be<std::uint32_t>(left.data());
    const bool is_blank = load_be<std::uint32_t>(left.data() + 4) == protocol::kBlankMagic &&
                          size == file_end - position;
    if (!is_blank && size > left.size() && size <= file_end - position) break;
    const Result<void> verified =
        is_blank ? Result<void>() : verify(left, position, position >= own_from_);
    if (is_blank || !verified) {
      skipped_until_ = file_end;
      rest_.clear();
      if (verified) return {};
      return make_error(
          ErrorCode::kCorrupt, Cause::kDamagedLog,
          fmt::format("the log is corrupt at {}: {}", position, verified.error().message));
    }
    left.remove_prefix(size);
    position += size;
  }
  rest_.erase(0, rest_.size() - left.size());
  return {};
}

}  // namespace gantry::backup
