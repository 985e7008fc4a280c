// SPDX-License-Identifier: Apache-2.0
#include "base/recycling.h"

#include <array>
#include <new>
#include <vector>

namespace gantry {
namespace {

constexpr std::size_t kClassBytes = 64, kClasses = 48;
#if defined(GANTRY_SANITIZED)
constexpr std::size_t kKeptBytesMax = 0;  // a sanitizer must see each block being freed
#else
constexpr std::size_t kKeptBytesMax = 2U << 20;
#endif

struct FreeBlocks {
  struct Block {
    Block* next;
  };
  ~FreeBlocks() {
    for (Block* block : by_class) {
      while (block != nullptr) ::operator delete(std::exchange(block, block->next));
    }
    is_destroyed = true;
  }

  static inline thread_local bool is_destroyed = false;  // static objects can outlive the lists
  std::array<Block*, kClasses> by_class{};  // a block of class n has (n + 1) * kClassBytes
  std::size_t bytes = 0;
};
thread_local FreeBlocks t_free_blocks;

constexpr std::size_t kSpareStringsMax = 128;
constexpr std::size_t kSpareStringBytesMax = 4096;
thread_local std::vector<std::string> spare_strings;

}  // namespace

void* allocate_recycled(std::size_t bytes) {
  const std::size_t index = bytes / kClassBytes;
  if (index >= kClasses) return ::operator new(bytes);
  const std::size_t size = (index + 1) * kClassBytes;
  if (FreeBlocks::is_destroyed) return ::operator new(size);
  FreeBlocks& blocks = t_free_blocks;
  FreeBlocks::Block*& first = blocks.by_class[index];
  if (first == nullptr) return ::operator new(size);
  blocks.bytes -= size;
  return std::exchange(first, first->next);
}

void recycle(void* block, std::size_t bytes) noexcept {
  const std::size_t index = bytes / kClassBytes, size = (index + 1) * kClassBytes;
  if (index >= kClasses || FreeBlocks::is_destroyed) return ::operator delete(block);
  FreeBlocks& blocks = t_free_blocks;
  if (blocks.bytes + size > kKeptBytesMax) return ::operator delete(block);
  blocks.bytes += size;
  blocks.by_class[index] = new (block) FreeBlocks::Block{blocks.by_class[index]};
}

ReusedString::ReusedString() {
  if (spare_strings.empty()) return;
  swap(spare_strings.back());
  spare_strings.pop_back();
}

ReusedString::~ReusedString() {
  const bool has_buffer = capacity() > std::string().capacity();
  if (!has_buffer || capacity() > kSpareStringBytesMax || spare_strings.size() >= kSpareStringsMax)
    return;
  clear();
  spare_strings.emplace_back().swap(*this);
}

}  // namespace gantry
