// SPDX-License-Identifier: Apache-2.0
// A buffer that is written once, in order, and read in pieces. It spills to a file, so a spool of
// any size takes little memory. It never syncs. One thread at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "io/file_system.h"

namespace gantry::io {

class Spool {
 public:
  using Open = std::move_only_function<Result<std::unique_ptr<File>>()>;
  static constexpr std::size_t kKeptBytesMax = 4U << 20;

  // Creates a spool without a file, which keeps everything in memory.
  explicit Spool(std::string bytes = {});
  // Calls `open` once `kept_bytes_max` is exceeded, and spills into that file from `offset` on.
  Spool(Open open, std::int64_t offset, std::size_t kept_bytes_max = kKeptBytesMax);
  // Spills to a file that is unlinked once it is open. If the disk is full, the rest stays in
  // memory.
  static Spool temporary(FileSystem& fs, std::string path,
                         std::size_t kept_bytes_max = kKeptBytesMax);
  // The content of `file` from `offset` on. It is read once, for the checksum. The spool is still
  // readable after the file has been deleted.
  static Result<Spool> of_file(std::unique_ptr<File> file, std::int64_t offset);

  // The first error is kept, and every later call reports it.
  void append(std::string_view bytes);
  const Result<void>& status() const { return status_; }
  // Moves everything into the file, and hands the file over. The spool cannot be read afterwards.
  Result<std::unique_ptr<File>> finish();

  std::int64_t size() const { return written_ + std::ssize(kept_); }
  std::uint32_t checksum() const { return checksum_; }  // CRC-32
  // Returns fewer bytes only at the end. `offset` is between 0 and size(). May wait for the disk.
  Result<std::string> read(std::int64_t offset, std::int64_t bytes_max) const;
  // Reads everything. Fails with kCorrupt, after the last piece, if the checksum does not match.
  Result<void> for_each_piece(const std::function<void(std::string_view)>& take) const;

 private:
  Result<std::uint32_t> read_all(const std::function<void(std::string_view)>& take) const;
  void write_out();
  Result<void> write_kept();

  Open open_;
  std::unique_ptr<File> file_;
  std::int64_t offset_ = 0, written_ = 0;
  std::size_t kept_bytes_max_;
  bool needs_file_ = true;
  std::string kept_;  // the bytes in memory, which follow those in the file
  std::uint32_t checksum_ = 0;
  Result<void> status_;
};

}  // namespace gantry::io
