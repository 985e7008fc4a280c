// SPDX-License-Identifier: Apache-2.0
// The TaskRunner of a real loop, with one thread. If the thread cannot be created, the caller of
// post() runs the task itself. Callers then block, but no work is lost and the process keeps
// running. The next post() retries creating the thread.
#pragma once

#include <semaphore.h>

#include <deque>
#include <mutex>
#include <string>
#include <thread>

#include "runtime/loop.h"

namespace gantry::runtime {

class Worker final : public TaskRunner {
 public:
  explicit Worker(std::string name);
  ~Worker() override;
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  void post(Task task) override;

 private:
  bool has_thread();  // starts the thread if needed; requires mutex_
  void wake(std::unique_lock<std::mutex>& lock);
  void run();
  void run_here();

  const std::string name_;
  std::mutex mutex_;
  // A condition variable would wake the thread only to let it wait for mutex_.
  sem_t wake_{};
  bool is_asleep_ = false;  // the thread needs a post of wake_
  std::deque<Task> tasks_;
  bool stopping_ = false;
  bool borrowed_ = false;  // a caller of post() is running the queued tasks
  std::thread thread_;
};

}  // namespace gantry::runtime
