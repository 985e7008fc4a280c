// SPDX-License-Identifier: Apache-2.0
// The stored message record: the unit of the CommitLog and the body of pull responses. Layout:
// docs/internals/formats/commit-log.md (RocketMQ's, versions V1 and V2). Pure: no I/O.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/types.h"

namespace gantry::protocol {

inline constexpr std::uint32_t kRecordMagicV1 = 0xDAA320A7U;
inline constexpr std::uint32_t kRecordMagicV2 = 0xDAA320ABU;
inline constexpr std::uint32_t kBlankMagic = 0xCBD43194U;  // fills a file to its end
inline constexpr std::size_t kBlankHeaderBytes = 8;
inline constexpr std::size_t kRecordBytesMin = 91;  // V1, IPv4, all variable parts empty
inline constexpr std::size_t kTopicBytesMaxV1 = 127;
inline constexpr std::size_t kPropertiesBytesMax = 32767;

// Byte offsets of the fields that have a fixed position.
inline constexpr std::size_t kQueueOffsetAt = 20;
inline constexpr std::size_t kPhysicalOffsetAt = 28;
inline constexpr std::size_t kSysFlagAt = 36;

namespace sys_flag {
inline constexpr std::int32_t kCompressed = 0x1;
inline constexpr std::int32_t kMultiTags = 0x2;
inline constexpr std::int32_t kTransactionMask = 0xC;
inline constexpr std::int32_t kTransactionPrepared = 0x4;
inline constexpr std::int32_t kTransactionCommit = 0x8;
inline constexpr std::int32_t kTransactionRollback = 0xC;
inline constexpr std::int32_t kBornHostV6 = 0x10;
inline constexpr std::int32_t kStoreHostV6 = 0x20;
inline constexpr std::int32_t kCompressionTypeMask = 0x700;
// The bits that a client may set. The broker sets all others.
inline constexpr std::int32_t kClientMask =
    kCompressed | kMultiTags | kTransactionMask | kCompressionTypeMask;
}  // namespace sys_flag

// The record checksum property: always last, always this long: `__CRC32#` 0x01, ten decimal digits
// least significant first, 0x02. It covers every byte of the record before itself.
inline constexpr std::string_view kCrcPropertyName = "__CRC32#";
inline constexpr std::size_t kCrcPropertyBytes = 20;

// An address inside a record. IPv4: 4 significant bytes.
struct RecordHost {
  std::array<std::uint8_t, 16> ip{};
  bool v6 = false;
  std::int32_t port = 0;
  std::size_t encoded_bytes() const { return v6 ? 20 : 8; }
  std::string text() const;
  static Result<RecordHost> parse(std::string_view ip, std::int32_t port);
  bool operator==(const RecordHost&) const = default;
};

// Views into the record's bytes.
struct RecordView {
  std::uint32_t total_size = 0;
  std::uint32_t magic = 0;
  std::uint32_t body_crc = 0;
  std::int32_t queue_id = 0;
  std::int32_t flag = 0;
  QueueOffset queue_offset;
  LogPosition position;
  std::int32_t sys_flag = 0;
  std::int64_t born_timestamp_ms = 0;
  RecordHost born_host;
  std::int64_t store_timestamp_ms = 0;
  RecordHost store_host;
  std::int32_t reconsume_times = 0;
  std::int64_t prepared_transaction_offset = 0;
  std::string_view body;
  std::string_view topic;
  std::string_view properties;  // with the checksum property, if there is one
  std::string_view bytes;       // the whole record

  bool operator==(const RecordView&) const = default;
  std::int32_t transaction_type() const { return sys_flag & sys_flag::kTransactionMask; }
};

// Decodes the record at the front of `bytes`, which may hold more. Checks every length against
// `bytes` and the record's total size, but verifies no checksum. Fails with kCorrupt and a reason.
Result<RecordView> decode_record(std::string_view bytes);

// Whether `bytes` claim to be the whole record at `position`, with IPv4 hosts and no
// preparedTransactionOffset. Much cheaper than decoding, for bytes that need no verification.
bool is_plain_record(std::string_view bytes, LogPosition position);

enum class ChecksumPolicy : std::uint8_t {
  kBodyCrc,         // for Apache RocketMQ's records: verify the body's CRC
  kRecordChecksum,  // for Gantry's records: the checksum property must come last
};
Result<void> verify_checksum(const RecordView& record, ChecksumPolicy policy);
// Whether `record` ends with the checksum property of its other bytes. It need not be decoded.
bool has_record_checksum(std::string_view record);

// The fields of a new record. `properties` excludes the checksum property, and ends with 0x02
// unless it is empty.
struct RecordFields {
  std::int32_t queue_id = 0;
  std::int32_t flag = 0;
  QueueOffset queue_offset;
  LogPosition position;
  std::int32_t sys_flag = 0;  // host bits are set from the hosts
  std::int64_t born_timestamp_ms = 0;
  RecordHost born_host;
  std::int64_t store_timestamp_ms = 0;
  RecordHost store_host;
  std::int32_t reconsume_times = 0;
  std::int64_t prepared_transaction_offset = 0;
  std::string_view body;
  std::string_view topic;
  std::string_view properties;
};

// Bytes of the encoded record, checksum property included.
std::size_t encoded_size(const RecordFields& fields);
// The place of the body in the encoded record.
inline std::size_t body_offset(const RecordFields& fields) {
  return 72 + fields.born_host.encoded_bytes() + fields.store_host.encoded_bytes();
}
// Writes exactly encoded_size(fields) bytes to `out`, checksums included. The topic decides between
// V1 and V2.
void encode_record(const RecordFields& fields, char* out);
// Returns what decode_record() would for `encoded`, the output of encode_record(fields).
RecordView view_of(const RecordFields& fields, const char* encoded);

// A record can also be encoded in two steps, of which only the second needs the log. These are the
// fields that the second step fills in.
struct RecordStamp {
  std::int32_t queue_id = 0;
  QueueOffset queue_offset;
  LogPosition position;
  std::int64_t store_timestamp_ms = 0;
};
// Like encode_record(), but returns the record's checksum instead of writing it.
std::uint32_t prepare_record(const RecordFields& fields, char* out);
// Copies a prepared record to `out`, and completes it. The fields of a RecordStamp must have been 0
// when it was prepared.
void stamp_record(std::string_view prepared, std::uint32_t checksum, const RecordStamp& stamp,
                  char* out);

// The RecordFields that encode to the same record as `record` (checksum property removed).
RecordFields fields_of(const RecordView& record);

}  // namespace gantry::protocol
