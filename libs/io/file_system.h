// SPDX-License-Identifier: Apache-2.0
// An interface for files, so that tests and the simulator can lose, tear and fail writes. This is
// the only part of the data path that makes system calls on files. Implementations are as
// thread-safe as the kernel: different threads may call the same File at the same time.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::io {

struct Slice {
  const void* data = nullptr;
  std::size_t size = 0;
};

class File {
 public:
  virtual ~File() = default;
  virtual const std::string& path() const = 0;
  virtual Result<std::int64_t> size() = 0;

  // Writes all bytes, in order, from `offset` on. After an error any part may have been written.
  virtual Result<void> write_at(std::int64_t offset, std::span<const Slice> slices) = 0;
  // Reads fewer bytes than requested only at the end of the file.
  virtual Result<std::size_t> read_at(std::int64_t offset, std::span<char> out) = 0;
  // Like read_at(), but returns nullopt if the read would block or the file system cannot tell.
  virtual Result<std::optional<std::size_t>> try_read_at(std::int64_t offset,
                                                         std::span<char> out) = 0;
  // Later reads through this handle load only the pages that they ask for.
  virtual void disable_read_ahead() {}
  // Starts loading a range into the page cache. Waits only if the disk's request queue is full.
  virtual void start_loading(std::int64_t /*offset*/, std::int64_t /*size*/) {}
  // Returns true if the file system knows, without reading, that only zeros follow `offset`.
  virtual bool is_hole_from(std::int64_t /*offset*/) { return false; }
  // Calls fdatasync. Only one of several concurrent calls on a File sees a failure; see reopen().
  virtual Result<void> sync() = 0;
  // Opens another handle to the same file, even if it was renamed. It gets its own sync errors.
  virtual Result<std::unique_ptr<File>> reopen() = 0;
  // Makes the file `size` bytes long, its blocks reserved and reading as zeros. kDiskFull on
  // ENOSPC.
  virtual Result<void> allocate(std::int64_t size) = 0;
  // Sets the size without reserving blocks.
  virtual Result<void> truncate(std::int64_t size) = 0;
  // Overwrites [offset, offset+size) with zeros; blocks stay reserved.
  virtual Result<void> zero(std::int64_t offset, std::int64_t size) = 0;

  Result<void> write_at(std::int64_t offset, std::string_view bytes) {
    const Slice slice{bytes.data(), bytes.size()};
    return write_at(offset, std::span<const Slice>(&slice, 1));
  }
};

enum class OpenMode : std::uint8_t { kRead, kReadWrite, kCreate };  // kCreate: new or existing

struct DirectoryEntry {
  std::string name;
  std::int64_t size = 0;
  bool is_directory = false;
};

// Blocks reserved for other users are excluded, as in RocketMQ and in df's percentage.
struct DiskSpace {
  std::int64_t total_bytes = 0;      // used plus available
  std::int64_t available_bytes = 0;  // to this process
};

using VolatileWords = std::array<std::atomic<std::int64_t>, 2>;

class FileSystem {
 public:
  virtual ~FileSystem() = default;
  virtual Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
  virtual Result<std::vector<DirectoryEntry>> list(const std::string& directory) = 0;  // sorted
  virtual Result<bool> exists(const std::string& path) = 0;
  virtual Result<void> create_directories(const std::string& path) = 0;
  virtual Result<void> remove(const std::string& path) = 0;  // a file
  virtual Result<void> remove_recursively(const std::string& path) = 0;
  virtual Result<void> rename(const std::string& from, const std::string& to) = 0;
  virtual Result<void> sync_directory(const std::string& path) = 0;
  virtual Result<DiskSpace> space(const std::string& path) = 0;
  // Locks a store directory against other processes until the result is destroyed. Fails with
  // kConflict if another process holds the lock. In-memory file systems need no lock.
  virtual Result<std::shared_ptr<void>> lock_directory(const std::string& /*directory*/) {
    return std::shared_ptr<void>();
  }
  // Refills a locked store's space reserve, as far as free space allows. When the disk is full, the
  // store's writes can use this reserve, but allocate() cannot.
  virtual void refill_space_reserve(const std::string& /*directory*/) {}
  // Identifies the current boot; empty if unknown. If it has changed, unsynced data may be lost. A
  // volume can also lose unsynced data without a reboot.
  virtual std::string boot_id() { return {}; }
  // Memory that outlives the process, and is independent of the volumes. New words are 0.
  virtual Result<std::shared_ptr<VolatileWords>> open_volatile(const std::string& /*name*/) {
    return make_error(ErrorCode::kUnsupported, "this file system has no shared memory");
  }
  virtual void remove_volatile(const std::string& /*name*/) {}
};

FileSystem& posix_file_system();

// Fails with kNotFound if there is no such file, or kCorrupt if it is larger than `bytes_max`.
Result<std::string> read_file(FileSystem& fs, const std::string& path,
                              std::size_t bytes_max = 1U << 30);
// Suffix of the temporary file that write_file_atomically() leaves behind after a crash.
inline constexpr std::string_view kTemporarySuffix = ".tmp";
// Writes and syncs a temporary file, renames it, and syncs the directory. A crash leaves either the
// old or the new content.
Result<void> write_file_atomically(FileSystem& fs, const std::string& path, std::string_view bytes);

// Like create_directories(), but the new directories survive a power cut.
Result<void> create_directories_durably(FileSystem& fs, const std::string& path);

std::string parent_directory(const std::string& path);

}  // namespace gantry::io
