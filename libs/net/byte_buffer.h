// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: a buffer for an incomplete frame. It holds no memory while empty, and grows
// without zeroing.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <utility>

namespace gantry::net {

class ByteBuffer {
 public:
  ByteBuffer() = default;
  ByteBuffer(ByteBuffer&& other) noexcept { *this = std::move(other); }
  ByteBuffer& operator=(ByteBuffer&& other) noexcept {
    data_ = std::move(other.data_);
    begin_ = std::exchange(other.begin_, 0);
    size_ = std::exchange(other.size_, 0);
    capacity_ = std::exchange(other.capacity_, 0);
    return *this;
  }

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  bool is_full() const { return begin_ + size_ == capacity_; }
  std::size_t capacity() const { return capacity_; }
  const char* data() const { return data_.get() + begin_; }
  std::span<char> bytes() { return {data_.get() + begin_, size_}; }

  void assign(const char* data, std::size_t size);
  // Returns space for at least `room` more bytes after the current ones. Then call grow_by().
  std::span<char> prepare(std::size_t room);
  void grow_by(std::size_t n) { size_ += n; }
  // Removes the first `n` bytes. The rest is copied only once it needs less than a quarter of the
  // memory, so the cost of many calls is linear.
  void drop_front(std::size_t n);
  // Frees the memory.
  void reset();

 private:
  std::unique_ptr<char[]> data_;
  std::size_t begin_ = 0;  // begin_ + size_ <= capacity_
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
};

}  // namespace gantry::net
