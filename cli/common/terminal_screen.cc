// SPDX-License-Identifier: Apache-2.0
#include "cli/common/terminal_screen.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <iostream>
#include <string>

namespace gantry::cli {
namespace {

// kEnter switches to the alternate screen, which preserves the main one, and turns off line
// wrapping and the cursor. kLeave undoes this.
constexpr std::string_view kEnter = "\x1b[?1049h\x1b[?7l\x1b[?25l";
constexpr std::string_view kLeave = "\x1b[?25h\x1b[?7h\x1b[?1049l";
constexpr std::string_view kToTop = "\x1b[H";
constexpr std::string_view kEraseRestOfLine = "\x1b[K";
constexpr std::string_view kEraseRestOfPage = "\x1b[J";
constexpr std::size_t kLinesOtherwise = 24;

termios before_screen{};         // the original terminal settings
std::atomic<bool> taken{false};  // true while a screen exists

}  // namespace

TerminalScreen::TerminalScreen(int stop_fd) : stop_fd_(stop_fd) {
  if (::tcgetattr(STDIN_FILENO, &before_screen) != 0) return;
  taken = true;
  // Keys arrive unbuffered and without echo. Ctrl-C stays a signal. Ctrl-Z is disabled because it
  // would leave the shell on the alternate screen.
  termios keys = before_screen;
  keys.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  keys.c_cc[VSUSP] = _POSIX_VDISABLE;
  ::tcsetattr(STDIN_FILENO, TCSANOW, &keys);
  std::cout << kEnter << std::flush;
}

TerminalScreen::~TerminalScreen() { give_back(); }

void TerminalScreen::give_back() {
  if (!taken.exchange(false)) return;
  if (::write(STDOUT_FILENO, kLeave.data(), kLeave.size()) < 0) return;  // the terminal is gone
  ::tcsetattr(STDIN_FILENO, TCSANOW, &before_screen);
}

std::size_t TerminalScreen::lines() const {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0) return kLinesOtherwise;
  return size.ws_row;
}

void TerminalScreen::show(std::string_view page) {
  std::string out(kToTop);
  while (!page.empty()) {
    const std::size_t end = std::min(page.find('\n'), page.size());
    out.append(page.substr(0, end)).append(kEraseRestOfLine);
    page.remove_prefix(std::min(end + 1, page.size()));
    if (!page.empty()) out += '\n';  // a final newline would scroll the page
  }
  std::cout << out << kEraseRestOfPage << std::flush;
}

std::optional<char> TerminalScreen::key(std::chrono::milliseconds wait) {
  std::array<pollfd, 2> waits = {pollfd{STDIN_FILENO, POLLIN, 0}, pollfd{stop_fd_, POLLIN, 0}};
  if (::poll(waits.data(), waits.size(), static_cast<int>(wait.count())) <= 0) return std::nullopt;
  char key = 0;
  if (waits[1].revents != 0 || ::read(STDIN_FILENO, &key, 1) != 1) return std::nullopt;
  return key;
}

}  // namespace gantry::cli
