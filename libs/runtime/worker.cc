// SPDX-License-Identifier: Apache-2.0
#include "runtime/worker.h"

#include <pthread.h>

#include <system_error>
#include <utility>

#include "logging/log.h"

namespace gantry::runtime {
namespace {
constexpr Logger kLog("runtime");
}

Worker::Worker(std::string name) : name_(std::move(name)) {
  sem_init(&wake_, 0, 0);
  const std::lock_guard lock(mutex_);
  has_thread();
}

Worker::~Worker() {
  std::unique_lock lock(mutex_);
  stopping_ = true;
  wake(lock);
  if (thread_.joinable()) thread_.join();
  sem_destroy(&wake_);
}

void Worker::wake(std::unique_lock<std::mutex>& lock) {
  const bool was_asleep = std::exchange(is_asleep_, false);
  lock.unlock();
  if (was_asleep) sem_post(&wake_);
}

bool Worker::has_thread() {
  if (thread_.joinable()) return true;
  if (borrowed_) return false;  // tasks would run concurrently
  try {
    thread_ = std::thread([this] { run(); });
    return true;
  } catch (const std::system_error& error) {
    static RateLimit limit(60'000);
    kLog.warn(limit,
              "no thread for \"{}\", its work blocks other tasks: {}; raise the limit of processes "
              "(ulimit -u, pids.max)",
              name_, error.what());
    return false;
  }
}

void Worker::post(Task task) {
  {
    std::unique_lock lock(mutex_);
    tasks_.push_back(std::move(task));
    if (!has_thread() && std::exchange(borrowed_, true)) return;  // another caller will run it
    if (!borrowed_) return wake(lock);
  }
  run_here();
}

void Worker::run_here() {
  for (;;) {
    Task task;
    {
      const std::lock_guard lock(mutex_);
      borrowed_ = !tasks_.empty();
      if (!borrowed_) return;
      task = std::move(tasks_.front());
      tasks_.pop_front();
    }
    task();
  }
}

void Worker::run() {
  pthread_setname_np(pthread_self(), name_.substr(0, 15).c_str());
  for (;;) {
    Task task;
    {
      std::unique_lock lock(mutex_);
      while (tasks_.empty() && !stopping_) {
        is_asleep_ = true;
        lock.unlock();
        while (sem_wait(&wake_) != 0) continue;  // a signal has interrupted it
        lock.lock();
      }
      if (tasks_.empty()) return;
      task = std::move(tasks_.front());
      tasks_.pop_front();
    }
    task();
  }
}

}  // namespace gantry::runtime
