// SPDX-License-Identifier: Apache-2.0
#include "protocol/record.h"

#include <arpa/inet.h>
#include <fmt/compile.h>
#include <fmt/core.h>

#include <cstring>

#include "base/bytes.h"
#include "base/crc32.h"

namespace gantry::protocol {
namespace {

constexpr std::size_t kFixedBeforeBornHost = 48;
constexpr std::uint32_t kCrcMask = 0x7FFFFFFFU;

std::unexpected<Error> corrupt(std::string what) {
  return make_error(ErrorCode::kCorrupt, std::move(what));
}

[[gnu::always_inline]] inline const char* load_host(const char* p, bool v6, RecordHost& host) {
  host.v6 = v6;
  const std::size_t ip_bytes = v6 ? 16 : 4;
  v6 ? std::memcpy(host.ip.data(), p, 16) : std::memcpy(host.ip.data(), p, 4);
  host.port = load_be<std::int32_t>(p + ip_bytes);
  return p + host.encoded_bytes();
}

char* store_host(char* p, const RecordHost& host) {
  const std::size_t ip_bytes = host.v6 ? 16 : 4;
  host.v6 ? std::memcpy(p, host.ip.data(), 16) : std::memcpy(p, host.ip.data(), 4);
  store_be<std::int32_t>(p + ip_bytes, host.port);
  return p + ip_bytes + 4;
}

// An empty view may have a null data pointer.
char* put(char* p, std::string_view bytes) {
  if (!bytes.empty()) std::memcpy(p, bytes.data(), bytes.size());
  return p + bytes.size();
}

// The ten decimal digits of a checksum as characters. The least significant one comes first.
struct CrcDigits {
  std::uint64_t low;
  std::uint16_t high;
};

CrcDigits digits_of(std::uint32_t crc) {
  static constexpr auto kPairs = [] {
    std::array<std::uint16_t, 100> pairs{};
    for (std::size_t i = 0; i < pairs.size(); ++i) {
      pairs[i] = static_cast<std::uint16_t>(('0' + i % 10) << 8 | ('0' + i / 10));
    }
    return pairs;
  }();
  const auto four = [](std::uint32_t n) {
    return std::uint64_t{kPairs[n % 100]} << 16 | kPairs[n / 100];
  };
  return {four(crc % 10'000) << 32 | four(crc / 10'000 % 10'000), kPairs[crc / 100'000'000]};
}

void store_crc_property(char* p, std::uint32_t crc) {
  std::memcpy(p, kCrcPropertyName.data(), kCrcPropertyName.size());
  p += kCrcPropertyName.size();
  *p++ = '\x01';
  const CrcDigits digits = digits_of(crc);
  store_be(p, digits.low);
  store_be(p + 8, digits.high);
  p[10] = '\x02';
}

bool is_crc_property(std::string_view text, std::uint32_t crc) {
  const char* const p = text.data() + kCrcPropertyName.size();
  const CrcDigits digits = digits_of(crc);
  return text.starts_with(kCrcPropertyName) && p[0] == '\x01' &&
         load_be<std::uint64_t>(p + 1) == digits.low &&
         load_be<std::uint16_t>(p + 9) == digits.high && p[11] == '\x02';
}

}  // namespace

std::string RecordHost::text() const {
  // inet_ntop() would call sprintf(), and each gRPC delivery needs such a text.
  if (!v6) return fmt::format(FMT_COMPILE("{}.{}.{}.{}:{}"), ip[0], ip[1], ip[2], ip[3], port);
  char buffer[INET6_ADDRSTRLEN] = {};
  inet_ntop(AF_INET6, ip.data(), buffer, sizeof buffer);
  return fmt::format("[{}]:{}", buffer, port);
}

Result<RecordHost> RecordHost::parse(std::string_view ip_text, std::int32_t port) {
  RecordHost host;
  host.port = port;
  const std::string text(ip_text);
  if (inet_pton(AF_INET, text.c_str(), host.ip.data()) == 1) return host;
  if (inet_pton(AF_INET6, text.c_str(), host.ip.data()) == 1) {
    static constexpr std::array<std::uint8_t, 12> kMapped = {0, 0, 0, 0, 0,    0,
                                                             0, 0, 0, 0, 0xFF, 0xFF};
    if (std::memcmp(host.ip.data(), kMapped.data(), kMapped.size()) == 0) {
      std::array<std::uint8_t, 16> v4{};
      std::memcpy(v4.data(), host.ip.data() + 12, 4);
      host.ip = v4;
    } else {
      host.v6 = true;
    }
    return host;
  }
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("'{}' is not an IPv4 or IPv6 address", text));
}

namespace {

Result<void> load_record(std::string_view bytes, RecordView& r) {
  if (bytes.size() < kRecordBytesMin) {
    return corrupt(fmt::format("{} bytes are fewer than the smallest record", bytes.size()));
  }
  const char* p = bytes.data();
  r.total_size = load_be<std::uint32_t>(p);
  r.magic = load_be<std::uint32_t>(p + 4);
  if (r.magic != kRecordMagicV1 && r.magic != kRecordMagicV2) {
    return corrupt(fmt::format("magic {:08X} is not a record's", r.magic));
  }
  if (r.total_size < kRecordBytesMin || r.total_size > bytes.size()) {
    return corrupt(fmt::format("record of {} bytes in {} bytes", r.total_size, bytes.size()));
  }
  r.body_crc = load_be<std::uint32_t>(p + 8);
  r.queue_id = load_be<std::int32_t>(p + 12);
  r.flag = load_be<std::int32_t>(p + 16);
  r.queue_offset = QueueOffset(load_be<std::int64_t>(p + kQueueOffsetAt));
  r.position = LogPosition(load_be<std::int64_t>(p + kPhysicalOffsetAt));
  r.sys_flag = load_be<std::int32_t>(p + kSysFlagAt);
  r.born_timestamp_ms = load_be<std::int64_t>(p + 40);

  const bool born_v6 = (r.sys_flag & sys_flag::kBornHostV6) != 0;
  const bool store_v6 = (r.sys_flag & sys_flag::kStoreHostV6) != 0;
  const bool v2 = r.magic == kRecordMagicV2;
  const std::size_t smallest =
      kRecordBytesMin + (born_v6 ? 12 : 0) + (store_v6 ? 12 : 0) + (v2 ? 1 : 0);
  if (r.total_size < smallest) return corrupt("record shorter than its fixed part");
  std::size_t left = r.total_size - smallest;

  p += kFixedBeforeBornHost;
  p = load_host(p, born_v6, r.born_host);
  r.store_timestamp_ms = load_be<std::int64_t>(p);
  p += 8;
  p = load_host(p, store_v6, r.store_host);
  r.reconsume_times = load_be<std::int32_t>(p);
  r.prepared_transaction_offset = load_be<std::int64_t>(p + 4);
  const auto body_size = load_be<std::uint32_t>(p + 12);
  p += 16;
  if (body_size > left) return corrupt(fmt::format("body of {} bytes does not fit", body_size));
  left -= body_size;
  r.body = {p, body_size};
  p += body_size;
  const std::size_t topic_size = v2 ? load_be<std::uint16_t>(p) : static_cast<std::uint8_t>(*p);
  p += v2 ? 2 : 1;
  if (topic_size > left) return corrupt(fmt::format("topic of {} bytes does not fit", topic_size));
  left -= topic_size;
  r.topic = {p, topic_size};
  p += topic_size;
  const auto properties_size = load_be<std::int16_t>(p);
  if (properties_size < 0 || static_cast<std::size_t>(properties_size) != left) {
    return corrupt(fmt::format("properties of {} bytes where {} are left", properties_size, left));
  }
  r.properties = {p + 2, left};
  r.bytes = bytes.substr(0, r.total_size);
  return {};
}

}  // namespace

// In place: copying a view that was just written field by field takes longer than decoding it.
Result<RecordView> decode_record(std::string_view bytes) {
  Result<RecordView> record;
  if (auto loaded = load_record(bytes, *record); !loaded) {
    record = std::unexpected(std::move(loaded).error());
  }
  return record;
}

bool is_plain_record(std::string_view bytes, LogPosition position) {
  constexpr std::size_t kPreparedOffsetAt = 76;
  constexpr std::int32_t kV6 = sys_flag::kBornHostV6 | sys_flag::kStoreHostV6;
  const char* const p = bytes.data();
  return bytes.size() >= kRecordBytesMin && load_be<std::uint32_t>(p) == bytes.size() &&
         load_be<std::uint32_t>(p + 4) == kRecordMagicV1 &&
         load_be<std::int64_t>(p + kPhysicalOffsetAt) == position.v &&
         (load_be<std::int32_t>(p + kSysFlagAt) & kV6) == 0 &&
         load_be<std::int64_t>(p + kPreparedOffsetAt) == 0;
}

[[gnu::flatten]] bool has_record_checksum(std::string_view record) {
  if (record.size() < kCrcPropertyBytes) return false;
  const std::string_view covered = record.substr(0, record.size() - kCrcPropertyBytes);
  return is_crc_property(record.substr(covered.size()), crc32(covered) & kCrcMask);
}

Result<void> verify_checksum(const RecordView& record, ChecksumPolicy policy) {
  if (policy == ChecksumPolicy::kBodyCrc) {
    const std::uint32_t crc = crc32_masked(record.body);
    if (crc != record.body_crc) {
      return corrupt(fmt::format("body checksum {:08X}, stored {:08X}", crc, record.body_crc));
    }
    return {};
  }
  if (record.properties.size() < kCrcPropertyBytes)
    return corrupt("record has no checksum property");
  if (!has_record_checksum(record.bytes)) {
    return corrupt("record checksum does not match its bytes");
  }
  return {};
}

std::size_t encoded_size(const RecordFields& f) {
  return kRecordBytesMin + (f.born_host.v6 ? 12 : 0) + (f.store_host.v6 ? 12 : 0) +
         (f.topic.size() > kTopicBytesMaxV1 ? 1 : 0) + f.body.size() + f.topic.size() +
         f.properties.size() + kCrcPropertyBytes;
}

[[gnu::flatten]] std::uint32_t prepare_record(const RecordFields& f, char* out) {
  const bool v2 = f.topic.size() > kTopicBytesMaxV1;
  const std::size_t total = encoded_size(f);
  std::int32_t flags = f.sys_flag & ~(sys_flag::kBornHostV6 | sys_flag::kStoreHostV6);
  if (f.born_host.v6) flags |= sys_flag::kBornHostV6;
  if (f.store_host.v6) flags |= sys_flag::kStoreHostV6;

  char* p = out;
  store_be<std::uint32_t>(p, static_cast<std::uint32_t>(total));
  store_be<std::uint32_t>(p + 4, v2 ? kRecordMagicV2 : kRecordMagicV1);
  store_be<std::uint32_t>(p + 8, crc32_masked(f.body));
  store_be<std::int32_t>(p + 12, f.queue_id);
  store_be<std::int32_t>(p + 16, f.flag);
  store_be<std::int64_t>(p + kQueueOffsetAt, f.queue_offset.v);
  store_be<std::int64_t>(p + kPhysicalOffsetAt, f.position.v);
  store_be<std::int32_t>(p + kSysFlagAt, flags);
  store_be<std::int64_t>(p + 40, f.born_timestamp_ms);
  p = store_host(p + kFixedBeforeBornHost, f.born_host);
  store_be<std::int64_t>(p, f.store_timestamp_ms);
  p = store_host(p + 8, f.store_host);
  store_be<std::int32_t>(p, f.reconsume_times);
  store_be<std::int64_t>(p + 4, f.prepared_transaction_offset);
  store_be<std::uint32_t>(p + 12, static_cast<std::uint32_t>(f.body.size()));
  p += 16;
  p = put(p, f.body);
  if (v2) {
    store_be<std::uint16_t>(p, static_cast<std::uint16_t>(f.topic.size()));
    p += 2;
  } else {
    *p++ = static_cast<char>(f.topic.size());
  }
  p = put(p, f.topic);
  store_be<std::int16_t>(p, static_cast<std::int16_t>(f.properties.size() + kCrcPropertyBytes));
  p += 2;
  p = put(p, f.properties);
  return crc32({out, p});
}

void encode_record(const RecordFields& f, char* out) {
  store_crc_property(out + encoded_size(f) - kCrcPropertyBytes, prepare_record(f, out) & kCrcMask);
}

[[gnu::flatten]] void stamp_record(std::string_view prepared, std::uint32_t checksum,
                                   const RecordStamp& stamp, char* out) {
  const std::size_t covered = prepared.size() - kCrcPropertyBytes;
  std::memcpy(out, prepared.data(), covered);
  const auto fill = [out]<class T>(std::size_t at, T value) {
    store_be(out + at, value);
    return CrcChange{at, std::byteswap(static_cast<std::make_unsigned_t<T>>(value))};
  };
  const bool born_v6 = (load_be<std::int32_t>(&prepared[kSysFlagAt]) & sys_flag::kBornHostV6) != 0;
  const std::array changes = {
      fill(12, stamp.queue_id), fill(kQueueOffsetAt, stamp.queue_offset.v),
      fill(kPhysicalOffsetAt, stamp.position.v),
      fill(kFixedBeforeBornHost + (born_v6 ? 20 : 8), stamp.store_timestamp_ms)};
  store_crc_property(out + covered, crc32_after({out, covered}, checksum, changes) & kCrcMask);
}

RecordView view_of(const RecordFields& f, const char* encoded) {
  const bool v2 = f.topic.size() > kTopicBytesMaxV1;
  const char* const end = encoded + encoded_size(f);
  const char* const properties = end - kCrcPropertyBytes - f.properties.size();
  const char* const topic = properties - 2 - f.topic.size();
  return {.total_size = static_cast<std::uint32_t>(end - encoded),
          .magic = v2 ? kRecordMagicV2 : kRecordMagicV1,
          .body_crc = load_be<std::uint32_t>(encoded + 8),
          .queue_id = f.queue_id,
          .flag = f.flag,
          .queue_offset = f.queue_offset,
          .position = f.position,
          .sys_flag = load_be<std::int32_t>(encoded + kSysFlagAt),
          .born_timestamp_ms = f.born_timestamp_ms,
          .born_host = f.born_host,
          .store_timestamp_ms = f.store_timestamp_ms,
          .store_host = f.store_host,
          .reconsume_times = f.reconsume_times,
          .prepared_transaction_offset = f.prepared_transaction_offset,
          .body = {encoded + body_offset(f), f.body.size()},
          .topic = {topic, f.topic.size()},
          .properties = {properties, end},
          .bytes = {encoded, end}};
}

RecordFields fields_of(const RecordView& r) {
  RecordFields f;
  f.queue_id = r.queue_id;
  f.flag = r.flag;
  f.queue_offset = r.queue_offset;
  f.position = r.position;
  f.sys_flag = r.sys_flag;
  f.born_timestamp_ms = r.born_timestamp_ms;
  f.born_host = r.born_host;
  f.store_timestamp_ms = r.store_timestamp_ms;
  f.store_host = r.store_host;
  f.reconsume_times = r.reconsume_times;
  f.prepared_transaction_offset = r.prepared_transaction_offset;
  f.body = r.body;
  f.topic = r.topic;
  f.properties = r.properties;
  if (f.properties.size() >= kCrcPropertyBytes &&
      f.properties.substr(f.properties.size() - kCrcPropertyBytes).starts_with(kCrcPropertyName)) {
    f.properties.remove_suffix(kCrcPropertyBytes);
  }
  return f;
}

}  // namespace gantry::protocol
