// SPDX-License-Identifier: Apache-2.0
#include "process/subprocess.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <memory>
#include <optional>
#include <system_error>

namespace gantry::process {
namespace {

constexpr int kCancelCheckMs = 100;

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// A file in memory, so that secrets in a program's output reach no disk.
using Capture = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;
Capture make_capture() { return {fdopen(memfd_create("output", MFD_CLOEXEC), "r"), std::fclose}; }

Result<pid_t> spawn(Invocation invocation, const Capture& out, const Capture& err) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&actions, fileno(out.get()), STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, fileno(err.get()), STDERR_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  // The server blocks signals in all its threads, and a child would inherit that.
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  pid_t child = 0;
  const int error = posix_spawnp(&child, invocation.arguments.front().c_str(), &actions,
                                 &attributes, pointers_to(invocation.arguments).data(),
                                 pointers_to(invocation.environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error == 0) return child;
  return make_error(ErrorCode::kUnavailable, "cannot run " + invocation.arguments.front() + ": " +
                                                 std::generic_category().message(error));
}

// Returns the child's wait status, or nullopt if it was cancelled.
std::optional<int> wait_for_child(pid_t child, const std::function<bool()>& cancelled) {
  // If the kernel does not support pidfd_open, poll() simply times out.
  pollfd end{
      .fd = static_cast<int>(syscall(SYS_pidfd_open, child, 0)), .events = POLLIN, .revents = 0};
  int status = -1;
  bool killed = false;
  while (waitpid(child, &status, WNOHANG) == 0) {
    if (!killed && cancelled && cancelled()) killed = kill(child, SIGKILL) == 0;
    poll(&end, 1, kCancelCheckMs);
  }
  if (end.fd >= 0) close(end.fd);
  return killed ? std::nullopt : std::optional(status);
}

std::string output_in(const Capture& file) {
  std::string text(static_cast<std::size_t>(lseek(fileno(file.get()), 0, SEEK_END)), '\0');
  text.resize(static_cast<std::size_t>(
      std::max<ssize_t>(0, pread(fileno(file.get()), text.data(), text.size(), 0))));
  text.erase(text.find_last_not_of('\n') + 1);
  return text;
}

}  // namespace

Result<std::string> run_program(const Invocation& invocation) {
  const std::string& program = invocation.arguments.front();
  const Capture out = make_capture(), err = make_capture();
  if (!out || !err)
    return make_error(ErrorCode::kUnavailable, "cannot capture the output of " + program);
  const auto child = GANTRY_TRY(spawn(invocation, out, err));
  const auto ended = wait_for_child(child, invocation.cancelled);
  if (!ended) return make_error(ErrorCode::kBusy, program + " was interrupted");
  const int status = *ended;
  if (!WIFEXITED(status)) {
    return make_error(ErrorCode::kUnavailable,
                      program + " was killed by signal " + std::to_string(WTERMSIG(status)));
  }
  if (WEXITSTATUS(status) != 0) return make_error(ErrorCode::kInvalidArgument, output_in(err));
  return output_in(out);
}

}  // namespace gantry::process
