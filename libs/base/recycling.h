// SPDX-License-Identifier: Apache-2.0
// Keeps a thread's freed memory blocks for its next allocations. glibc keeps only seven of each
// size, which is too few when hundreds of calls begin and end together. A block can be freed on any
// thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

namespace gantry {

void* allocate_recycled(std::size_t bytes);
// `bytes` must be the size that was allocated.
void recycle(void* block, std::size_t bytes) noexcept;

template <class T>
struct RecyclingAllocator {
  using value_type = T;
  RecyclingAllocator() = default;
  template <class U>
  RecyclingAllocator(const RecyclingAllocator<U>& /*other*/) {}  // NOLINT: containers convert it
  // NOLINTBEGIN(bugprone-sizeof-expression): T can be a pointer
  T* allocate(std::size_t count) { return static_cast<T*>(allocate_recycled(count * sizeof(T))); }
  void deallocate(T* items, std::size_t count) noexcept {
    recycle(static_cast<void*>(items), count * sizeof(T));
  }
  // NOLINTEND(bugprone-sizeof-expression)
  bool operator==(const RecyclingAllocator&) const = default;
};

using RecycledString = std::basic_string<char, std::char_traits<char>, RecyclingAllocator<char>>;

// A std::string that starts with the buffer of an earlier ReusedString of its thread. Use it
// instead of RecycledString where a function needs a std::string&.
class ReusedString : public std::string {
 public:
  ReusedString();
  ReusedString(ReusedString&&) = default;
  ReusedString& operator=(ReusedString&&) = default;
  ~ReusedString();
};

template <class T>
std::shared_ptr<T> make_recycled(auto&&... arguments) {
  return std::allocate_shared<T>(RecyclingAllocator<T>(),
                                 std::forward<decltype(arguments)>(arguments)...);
}

// `new` and `delete` of a derived class use recycled memory.
struct Recycled {
  // NOLINTNEXTLINE(misc-new-delete-overloads): the sized operator delete matches it
  static void* operator new(std::size_t bytes) { return allocate_recycled(bytes); }
  static void operator delete(void* block, std::size_t bytes) { recycle(block, bytes); }
};

// Moves `function` to recycled memory. std::move_only_function holds the result without allocating.
template <class Function>
auto recycled_function(Function function) {
  struct Box : Recycled {
    explicit Box(Function&& moved) : content(std::move(moved)) {}
    Function content;
  };
  return [box = std::make_unique<Box>(std::move(function))](auto&&... arguments) {
    box->content(std::forward<decltype(arguments)>(arguments)...);
  };
}

}  // namespace gantry
