// SPDX-License-Identifier: Apache-2.0
// A full-screen terminal page that is redrawn repeatedly, with input of single keys. The destructor
// restores the terminal. Used from one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string_view>

namespace gantry::cli {

class Screen {
 public:
  Screen() = default;
  virtual ~Screen() = default;
  Screen(const Screen&) = delete;
  Screen& operator=(const Screen&) = delete;

  virtual std::size_t lines() const = 0;
  // Replaces the screen's contents. Lines that are too long are cut off.
  virtual void show(std::string_view page) = 0;
  // Waits for a key. Returns nullopt on a timeout or if the user stops the command.
  virtual std::optional<char> key(std::chrono::milliseconds wait) = 0;
};

}  // namespace gantry::cli
