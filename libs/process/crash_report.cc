// SPDX-License-Identifier: Apache-2.0
#include "process/crash_report.h"

#include <execinfo.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <string_view>
#include <tuple>

namespace gantry::process {
namespace {

void write_text(int fd, std::string_view text) {
  std::ignore = ::write(fd, text.data(), text.size());
}

void write_report(int fd, int signal) {
  write_text(fd, "fatal signal SIG");
  write_text(fd, ::sigabbrev_np(signal));
  write_text(fd, " in Gantry " GANTRY_VERSION "; stack trace:\n");
  std::array<void*, 64> frames{};
  ::backtrace_symbols_fd(frames.data(), ::backtrace(frames.data(), frames.size()), fd);
  write_text(fd, "end of the stack trace\n");
}

// Other threads keep logging, so the report is collected in a pipe and emitted in one write.
void write_report_at_once(int signal) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_NONBLOCK) != 0) return write_report(STDERR_FILENO, signal);
  write_report(ends[1], signal);
  std::array<char, 16 << 10> report{};
  const ssize_t size = ::read(ends[0], report.data(), report.size());
  if (size > 0) write_text(STDERR_FILENO, {report.data(), static_cast<std::size_t>(size)});
}

void on_fatal_signal(int signal) {
  ::alarm(5);  // in case the trace blocks
  pollfd output{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  if (::poll(&output, 1, 1000) == 1) write_report_at_once(signal);
  ::raise(signal);
  ::_exit(128 + signal);  // process 1 does not get a signal that has no handler
}

}  // namespace

void report_fatal_signals() {
  // The first call loads the unwinder, which is not safe in a handler.
  void* frame = nullptr;
  ::backtrace(&frame, 1);
  struct sigaction action{};
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_NODEFER);
  action.sa_handler = on_fatal_signal;
  for (const int signal : {SIGSEGV, SIGBUS, SIGABRT, SIGILL, SIGFPE}) {
    struct sigaction before{};
    ::sigaction(signal, nullptr, &before);
    if (before.sa_handler == SIG_DFL) ::sigaction(signal, &action, nullptr);
  }
}

}  // namespace gantry::process
