// SPDX-License-Identifier: Apache-2.0
#include "runtime/process_limits.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <optional>
#include <sstream>
#include <vector>

namespace gantry::runtime {
namespace {

template <class Number>
std::optional<Number> read_number(std::istream&& file) {
  Number value{};
  if (file >> value && value > 0) return value;  // "max" and -1 mean no limit
  return std::nullopt;
}

std::optional<double> cpu_quota(const std::string& root, const std::string& path) {
  if (std::ifstream v2(root + path + "/cpu.max"); v2) {
    double quota = 0, period = 0;
    if (v2 >> quota >> period && quota > 0 && period > 0) return quota / period;
    return std::nullopt;
  }
  const auto quota = read_number<double>(std::ifstream(root + "/cpu" + path + "/cpu.cfs_quota_us"));
  const auto period =
      read_number<double>(std::ifstream(root + "/cpu" + path + "/cpu.cfs_period_us"));
  if (quota && period) return *quota / *period;
  return std::nullopt;
}

std::optional<std::int64_t> memory_limit(const std::string& root, const std::string& path) {
  if (std::ifstream v2(root + path + "/memory.max"); v2) {
    return read_number<std::int64_t>(std::move(v2));
  }
  return read_number<std::int64_t>(
      std::ifstream(root + "/memory" + path + "/memory.limit_in_bytes"));
}

// The process's cgroup for that controller, and its ancestors down to "". A line of `own` is
// "id:controllers:path"; version 2 names no controllers. In a container, the root that is mounted
// may itself be the process's cgroup, and the longer paths then do not exist.
std::vector<std::string> paths_of(const std::string& own, const std::string& controller) {
  std::string path;
  std::istringstream lines(own);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = ',' + line.substr(first + 1, second - first - 1) + ',';
    const bool is_version_1 = controllers.contains(',' + controller + ',');
    if (is_version_1 || controllers == ",,") path = line.substr(second + 1);
    if (is_version_1) break;
  }
  std::vector<std::string> paths = {""};
  if (!path.starts_with('/') || path.starts_with("/..")) return paths;
  for (; path.size() > 1; path.resize(path.rfind('/'))) paths.push_back(path);
  return paths;
}

}  // namespace

ProcessLimits within_cgroup(ProcessLimits machine, const std::string& root,
                            const std::string& own) {
  for (const std::string& path : paths_of(own, "cpu")) {
    if (const auto quota = cpu_quota(root, path)) {
      machine.cpus = static_cast<int>(std::clamp<double>(std::ceil(*quota), 1, machine.cpus));
    }
  }
  for (const std::string& path : paths_of(own, "memory")) {
    if (const auto memory = memory_limit(root, path))
      machine.memory_bytes = std::min(machine.memory_bytes, *memory);
  }
  return machine;
}

ProcessLimits process_limits() {
  ProcessLimits machine;
  cpu_set_t set;
  if (sched_getaffinity(0, sizeof set, &set) == 0) machine.cpus = std::max(1, CPU_COUNT(&set));
  machine.memory_bytes = static_cast<std::int64_t>(sysconf(_SC_PHYS_PAGES)) * sysconf(_SC_PAGESIZE);
  std::ostringstream own;
  own << std::ifstream("/proc/self/cgroup").rdbuf();
  return within_cgroup(machine, "/sys/fs/cgroup", own.str());
}

}  // namespace gantry::runtime
