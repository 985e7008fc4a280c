// SPDX-License-Identifier: Apache-2.0
#include "index/queue_bounds_file.h"

#include "base/bytes.h"
#include "base/crc32.h"
#include "index/queue_entry.h"

namespace gantry::index {
namespace {

constexpr std::string_view kBoundsMagic = "GQB1";
constexpr std::size_t kSavedQueueBytes = 32;
constexpr std::int32_t kSavedFilesMax = 1 << 20;

void append_numbers(std::string& out, auto... numbers) {
  const auto append = [&](auto number) {
    out.resize(out.size() + sizeof number);
    store_be(out.data() + out.size() - sizeof number, number);
  };
  (append(numbers), ...);
}

template <class T>
T take_number(std::string_view& bytes) {
  const T number = load_be<T>(bytes.data());
  bytes.remove_prefix(sizeof number);
  return number;
}

std::string bounds_header(const StoreStamp& stamp) {
  std::string out(kBoundsMagic);
  append_numbers(out, stamp.log_begin.v, stamp.log_applied.v, stamp.file_bytes);
  return out;
}

bool is_consistent(const SavedQueue& queue, std::int64_t file_bytes) {
  if (queue.id < 0 || queue.id > kQueueIdMax || queue.file_count < 1 ||
      queue.file_count > kSavedFilesMax || queue.first_file < 0 ||
      queue.first_file % file_bytes != 0) {
    return false;
  }
  const QueueOffset first(queue.first_file / std::int64_t{QueueEntry::kBytes});
  const std::int64_t room = queue.file_count * (file_bytes / std::int64_t{QueueEntry::kBytes});
  return first <= queue.min && queue.min <= queue.max && queue.max - first <= room;
}

}  // namespace

std::string encode_queue_bounds(const StoreStamp& stamp, const SavedTopics& topics) {
  std::string out = bounds_header(stamp);
  for (const auto& [name, queues] : topics) {
    append_numbers(out, static_cast<std::uint32_t>(name.size()),
                   static_cast<std::uint32_t>(queues.size()));
    out += name;
    for (const SavedQueue& queue : queues) {
      append_numbers(out, queue.id, queue.file_count, queue.first_file, queue.min.v, queue.max.v);
    }
  }
  append_numbers(out, crc32(out));
  return out;
}

std::optional<StoreStamp> stamp_of_queue_bounds(std::string_view bytes) {
  if (bytes.size() < bounds_header({}).size()) return std::nullopt;
  bytes.remove_prefix(kBoundsMagic.size());
  return StoreStamp{LogPosition(take_number<std::int64_t>(bytes)),
                    LogPosition(take_number<std::int64_t>(bytes)),
                    take_number<std::int64_t>(bytes)};
}

std::optional<SavedTopics> decode_queue_bounds(const StoreStamp& stamp, std::string_view bytes) {
  const std::string header = bounds_header(stamp);
  if (bytes.size() < header.size() + 4 || !bytes.starts_with(header)) return std::nullopt;
  const auto checksum = load_be<std::uint32_t>(bytes.data() + bytes.size() - 4);
  bytes.remove_suffix(4);
  if (crc32(bytes) != checksum) return std::nullopt;
  bytes.remove_prefix(header.size());

  SavedTopics topics;
  while (!bytes.empty()) {
    if (bytes.size() < 8) return std::nullopt;
    const std::size_t name_bytes = take_number<std::uint32_t>(bytes);
    const std::size_t count = take_number<std::uint32_t>(bytes);
    if (bytes.size() < name_bytes + count * kSavedQueueBytes) return std::nullopt;
    std::vector<SavedQueue>& queues = topics[std::string(bytes.substr(0, name_bytes))];
    bytes.remove_prefix(name_bytes);
    queues.resize(count);
    for (SavedQueue& queue : queues) {
      queue = {.id = take_number<std::int32_t>(bytes),
               .file_count = take_number<std::int32_t>(bytes),
               .first_file = take_number<std::int64_t>(bytes),
               .min = QueueOffset(take_number<std::int64_t>(bytes)),
               .max = QueueOffset(take_number<std::int64_t>(bytes))};
      if (!is_consistent(queue, stamp.file_bytes)) return std::nullopt;
    }
  }
  return topics;
}

}  // namespace gantry::index
