// SPDX-License-Identifier: Apache-2.0
#include "memory/process_memory.h"

#include <malloc.h>
#include <unistd.h>

#include <fstream>
#include <mutex>

#include "logging/log.h"

namespace gantry::memory {
namespace {

constexpr Logger kLog("room");
constexpr const char* kPagesPath = "/proc/self/statm";

class ThisProcess final : public ProcessMemory {
 public:
  ThisProcess() {
    if (!file_) kLog.warn("memory usage is not monitored, because {} cannot be read", kPagesPath);
  }

  std::size_t resident_bytes() override {
    std::size_t mapped = 0, resident = 0, of_files = 0;
    const std::lock_guard lock(mutex_);
    file_.clear();
    if (!(file_.seekg(0) >> mapped >> resident >> of_files) || of_files > resident) return 0;
    return (resident - of_files) * static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  }

  void trim() override { malloc_trim(0); }

 private:
  std::mutex mutex_;
  std::ifstream file_{kPagesPath};  // stays open: clients may use up the descriptors
};

}  // namespace

std::unique_ptr<ProcessMemory> this_process() { return std::make_unique<ThisProcess>(); }

void return_large_blocks_at_once() {
  constexpr int kLargeBytes = 1 << 20;
  mallopt(M_MMAP_THRESHOLD, kLargeBytes);
  mallopt(M_TRIM_THRESHOLD, 2 * kLargeBytes);  // the ratio that glibc itself keeps
}

}  // namespace gantry::memory
