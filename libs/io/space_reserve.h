// SPDX-License-Identifier: Apache-2.0
// Disk space that a store sets aside for when its volume is full. Start-up, checkpoints and the
// snapshot that lets retention delete files all need new blocks, and on copy-on-write file systems
// every write does. Private to libs/io. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

namespace gantry::io {

class SpaceReserve {
 public:
  // Serves the files below `store` for as long as the result lives.
  static std::shared_ptr<SpaceReserve> open(const std::string& store);
  // Returns null if `path` belongs to no open store.
  static std::shared_ptr<SpaceReserve> of(const std::string& path);

  explicit SpaceReserve(std::string store) : store_(std::move(store)) {}

  // Allocates the missing parts, as far as the volume has space to spare.
  void refill();
  // Frees one part. Returns false if none is left.
  bool release_part();

 private:
  // Separate files, because btrfs frees an extent only as a whole.
  static constexpr int kParts = 8;
  std::string directory() const { return store_ + "/reserve"; }
  std::string part(int number) const { return directory() + '/' + std::to_string(number); }

  const std::string store_;
  std::mutex mutex_;
};

}  // namespace gantry::io
