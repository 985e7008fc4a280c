// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/subprocess.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <iterator>
#include <optional>
#include <system_error>

namespace gantry::ops {
namespace {

constexpr int kCancelCheckMs = 100;

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

Result<pid_t> spawn(Invocation invocation, const std::string& out, const std::string& err) {
  constexpr int kWrite = O_WRONLY | O_CREAT | O_TRUNC;
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, out.c_str(), kWrite, S_IRUSR | S_IWUSR);
  posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, err.c_str(), kWrite, S_IRUSR | S_IWUSR);
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  // The server blocks signals in all its threads, and a child would inherit that.
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  pid_t child = 0;
  const int error = posix_spawn(&child, invocation.arguments.front().c_str(), &actions, &attributes,
                                pointers_to(invocation.arguments).data(),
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

std::string output_in(const std::string& path) {
  std::ifstream file(path);
  std::string text(std::istreambuf_iterator<char>(file), {});
  text.erase(text.find_last_not_of('\n') + 1);
  return text;
}

}  // namespace

Result<std::string> run_program(const Invocation& invocation) {
  const std::string out = invocation.directory + "/stdout", err = invocation.directory + "/stderr";
  const std::string& program = invocation.arguments.front();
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

}  // namespace gantry::ops
