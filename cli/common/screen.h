// SPDX-License-Identifier: Apache-2.0
// A terminal as a page that is drawn again and again, and keys that come one by one. The terminal
// is as it was before when the object is gone. Used from one thread.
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
  // Shows this instead of what was there. Lines that are too long are cut.
  virtual void show(std::string_view page) = 0;
  // Waits for a key. nullopt: none came, or the user wants to stop.
  virtual std::optional<char> key(std::chrono::milliseconds wait) = 0;
};

}  // namespace gantry::cli
