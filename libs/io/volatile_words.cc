// SPDX-License-Identifier: Apache-2.0
#include "io/volatile_words.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

namespace gantry::io {
namespace {

std::string volatile_path(const std::string& name) {
  const char* const directory = std::getenv("GANTRY_RUNTIME_DIR");  // NOLINT: nobody sets variables
  return fmt::format("{}/gantry-{}",
                     directory != nullptr && *directory != '\0' ? directory : "/dev/shm", name);
}

// Checks the owner, because any user can create files in /dev/shm. Allocates the blocks, so that a
// write to the mapping cannot fail.
Result<void*> map_own_file(int fd) {
  struct stat file{};
  if (::fstat(fd, &file) != 0) return make_error(ErrorCode::kIo, std::strerror(errno));
  if (!S_ISREG(file.st_mode) || file.st_uid != ::geteuid() || file.st_nlink != 1) {
    return make_error(ErrorCode::kIo, "it is not a file of this user");
  }
  if (const int error = ::posix_fallocate(fd, 0, sizeof(VolatileWords)); error != 0) {
    return make_error(ErrorCode::kIo, std::strerror(error));
  }
  void* const memory =
      ::mmap(nullptr, sizeof(VolatileWords), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (memory == MAP_FAILED) return make_error(ErrorCode::kIo, std::strerror(errno));
  return memory;
}

}  // namespace

Result<std::shared_ptr<VolatileWords>> map_volatile_words(const std::string& name) {
  const std::string path = volatile_path(name);
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
  if (fd < 0)
    return make_error(ErrorCode::kIo, fmt::format("open {}: {}", path, std::strerror(errno)));
  const auto memory = map_own_file(fd);
  ::close(fd);
  if (!memory)
    return make_error(ErrorCode::kIo, fmt::format("map {}: {}", path, memory.error().message));
  return std::shared_ptr<VolatileWords>(
      static_cast<VolatileWords*>(*memory),
      [](VolatileWords* words) { ::munmap(words, sizeof(VolatileWords)); });
}

void unlink_volatile_words(const std::string& name) { ::unlink(volatile_path(name).c_str()); }

}  // namespace gantry::io
