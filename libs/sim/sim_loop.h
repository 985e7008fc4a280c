// SPDX-License-Identifier: Apache-2.0
// The event loop and the workers of one simulated process. A killed process runs no further tasks.
// A paused process runs its overdue tasks when it resumes.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "runtime/iteration_hooks.h"
#include "runtime/loop.h"
#include "sim/world.h"

namespace gantry::sim {

// Thrown where a real process would exit. Only the loop may catch it.
struct ProcessEnded {
  std::string last_words;
};

class SimLoop final : public runtime::Loop {
 public:
  struct Delays {
    std::int64_t worker_us = 200;     // a worker's task takes up to this long
    std::int64_t slow_worker_us = 0;  // or occasionally this long (a hanging disk)
    std::int64_t slow_one_in = 0;
  };

  // `ended` runs after the process has exited by itself, outside of the process's code.
  SimLoop(World& world, std::function<void(const std::string&)> ended);
  ~SimLoop() override;

  // No task of the process runs after this call.
  void kill() { *alive_ = false; }
  void pause(std::int64_t for_us);
  bool alive() const { return *alive_; }
  Delays delays;

  // Runs `task` as part of the process, so that a fatal error ends the process.
  void enter(Task& task);

  void post(Task task) override;
  bool on_shard() const override { return true; }
  std::unique_ptr<runtime::Timer> after(std::chrono::milliseconds delay, Task task) override;
  std::unique_ptr<runtime::Timer> every(std::chrono::milliseconds period, Task task) override;
  void schedule(runtime::IterationHook& hook) override;
  void unschedule(runtime::IterationHook& hook) override { hooks_.remove(hook); }
  std::unique_ptr<runtime::TaskRunner> make_worker(const std::string& name) override;

 private:
  void end_iteration_soon();

  class SimTimer;
  class SimWorker;
  void run_at(std::int64_t delay_us, std::shared_ptr<Task> task);

  World& world_;
  const std::function<void(const std::string&)> ended_;
  runtime::IterationHooks hooks_;
  bool iteration_end_due_ = false;
  std::int64_t paused_until_us_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace gantry::sim
