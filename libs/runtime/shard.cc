// SPDX-License-Identifier: Apache-2.0
#include "runtime/shard.h"

#include <pthread.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <cassert>
#include <condition_variable>
#include <cstdlib>
#include <deque>
#include <exception>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "logging/log.h"
#include "runtime/iteration_hooks.h"
#include "runtime/longest_iteration.h"
#include "runtime/time_slice.h"
#include "runtime/timer.h"
#include "runtime/worker.h"

namespace gantry::runtime {
namespace {

constexpr Logger kLog("runtime");

// A shard runs in short bursts, and requests wait until it is scheduled. The kernel's shortest time
// slice keeps it from waiting behind a CPU-bound thread.
constexpr std::chrono::microseconds kTimeSlice{100};

thread_local const void* t_running_shard = nullptr;

// State shared by the shard and a caller of call(), which may time out before the task starts.
struct PendingCall {
  enum class State { kQueued, kRunning, kDone, kDropped };

  std::mutex mutex;
  std::condition_variable changed;
  State state = State::kQueued;
  Shard::Task task;

  void run() {
    {
      const std::lock_guard lock(mutex);
      if (state != State::kQueued) return;
      state = State::kRunning;
    }
    task();
    task = nullptr;  // destroys the captures on the shard, before the caller resumes
    set(State::kDone);
  }

  void set(State to) {
    const std::lock_guard lock(mutex);
    state = to;
    changed.notify_all();
  }

  // For the destructor of a mailbox entry that never ran.
  void drop() {
    const std::lock_guard lock(mutex);
    if (state != State::kQueued) return;
    state = State::kDropped;
    changed.notify_all();
  }

  // Returns true if the task has run to completion.
  bool wait(std::chrono::milliseconds timeout) {
    std::unique_lock lock(mutex);
    const auto left_queue = [this] { return state != State::kQueued; };
    if (!changed.wait_for(lock, timeout, left_queue)) state = State::kDropped;
    changed.wait(lock, [this] { return state != State::kRunning; });
    return state == State::kDone;
  }
};

struct PendingCallEntry {
  explicit PendingCallEntry(std::shared_ptr<PendingCall> c) : call(std::move(c)) {}
  PendingCallEntry(PendingCallEntry&&) = default;
  PendingCallEntry& operator=(PendingCallEntry&&) = delete;
  PendingCallEntry(const PendingCallEntry&) = delete;
  PendingCallEntry& operator=(const PendingCallEntry&) = delete;
  ~PendingCallEntry() {
    if (call) call->drop();
  }
  void operator()() { call->run(); }

  std::shared_ptr<PendingCall> call;
};

}  // namespace

struct Shard::Impl {
  explicit Impl(std::string shard_name) : name(std::move(shard_name)) {}

  void post(Task task);
  void run();
  void stop();
  bool is_stopping() {
    const std::lock_guard lock(mailbox_mutex);
    return stopping;
  }
  void drain();
  void post_iteration_end();
  void end_iteration();
  // While the loop is not running, the shard's owner may use it from any thread.
  void check_thread() const { assert(t_running_shard == this || !running); }

  const std::string name;
  std::atomic<bool> running{false};

  std::mutex mailbox_mutex;
  std::vector<Task> mailbox;  // mailbox_mutex guards this and the next two fields
  bool drain_posted = false;
  bool stopping = false;

  // Shard only.
  IterationHooks hooks;
  bool iteration_end_posted = false;
  bool in_iteration_end = false;
  std::vector<Task> batch;

  // Declared after the mailbox, because handlers may call post() while `io` destroys them.
  boost::asio::io_context io{1};  // 1: single-threaded, so local posts need no wake-up
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{io.get_executor()};
  std::thread thread;

  std::deque<Task> after_offloaded;  // shard only; they may hold sockets and timers of `io`
  std::unique_ptr<Worker> offloader;
};

void Shard::Impl::post(Task task) {
  {
    const std::lock_guard lock(mailbox_mutex);
    if (stopping) return;  // the parameter's destructor runs in the caller, outside the lock
    mailbox.push_back(std::move(task));
    if (drain_posted) return;
    drain_posted = true;
  }
  boost::asio::post(io, [this] { drain(); });
}

void Shard::Impl::drain() {
  {
    const std::lock_guard lock(mailbox_mutex);
    batch.swap(mailbox);
    drain_posted = false;
  }
  for (Task& task : batch) {
    task();
    task = nullptr;  // captures are destroyed in order, too
  }
  batch.clear();
}

void Shard::Impl::post_iteration_end() {
  if (!std::exchange(iteration_end_posted, true))
    boost::asio::post(io, [this] { end_iteration(); });
}

void Shard::Impl::end_iteration() {
  iteration_end_posted = false;
  in_iteration_end = true;
  const bool more = hooks.run();
  in_iteration_end = false;
  LongestIteration::of_this_thread().end_iteration();
  if (more) post_iteration_end();
}

void Shard::Impl::stop() {
  {
    const std::lock_guard lock(mailbox_mutex);
    if (std::exchange(stopping, true)) return;
  }
  boost::asio::post(io, [this] {
    drain();
    end_iteration();
    io.stop();
  });
}

void Shard::Impl::run() {
  running = true;
  const void* const outer = std::exchange(t_running_shard, this);
  try {
    io.run();
  } catch (const std::exception& e) {
    kLog.error("task threw, aborting shard={} what={}", name, e.what());
    std::abort();
  } catch (...) {
    kLog.error("task threw, aborting shard={}", name);
    std::abort();
  }
  t_running_shard = outer;
  running = false;
}

Shard::Shard(std::string name) : impl_(std::make_unique<Impl>(std::move(name))) {}

Shard::~Shard() {
  stop();
  join();
  impl_->offloader.reset();
  // Tasks that never ran may hold timers, so they must be destroyed before the io_context.
  std::vector<Task> left;
  {
    const std::lock_guard lock(impl_->mailbox_mutex);
    left.swap(impl_->mailbox);
  }
}

void Shard::start() {
  impl_->running = true;
  impl_->thread = std::thread([impl = impl_.get()] {
    set_time_slice(kTimeSlice);
    // The kernel's limit is 15 characters.
    pthread_setname_np(pthread_self(), impl->name.substr(0, 15).c_str());
    impl->run();
  });
}

void Shard::run() { impl_->run(); }

void Shard::stop() { impl_->stop(); }

void Shard::join() {
  if (impl_->thread.joinable()) impl_->thread.join();
}

void Shard::post(Task task) { impl_->post(std::move(task)); }

bool Shard::call(Task task, std::chrono::milliseconds timeout) {
  if (on_shard()) {
    kLog.error("call() on the shard itself would deadlock, rejected shard={}", impl_->name);
    return false;
  }
  auto call = std::make_shared<PendingCall>();
  call->task = std::move(task);
  impl_->post(PendingCallEntry(call));
  const bool done = call->wait(timeout);
  // The shard never touches a dropped task, so its captures are destroyed here.
  if (!done) call->task = nullptr;
  return done;
}

bool Shard::on_shard() const { return t_running_shard == impl_.get(); }

std::unique_ptr<Timer> Shard::after(std::chrono::milliseconds delay, Task task) {
  return at(Clock::now() + delay, std::move(task));
}

std::unique_ptr<Timer> Shard::at(Clock::time_point when, Task task) {
  impl_->check_thread();
  return make_timer(impl_->io, when, std::chrono::milliseconds(0), std::move(task));
}

std::unique_ptr<Timer> Shard::every(std::chrono::milliseconds period, Task task) {
  impl_->check_thread();
  const auto at_least = std::max(period, std::chrono::milliseconds(1));
  return make_timer(impl_->io, Clock::now() + at_least, at_least, std::move(task));
}

void Shard::schedule(IterationHook& hook) {
  impl_->check_thread();
  if (!impl_->hooks.add(hook) || impl_->in_iteration_end) return;
  LongestIteration::of_this_thread().expect_end();
  impl_->post_iteration_end();
}

void Shard::unschedule(IterationHook& hook) {
  impl_->check_thread();
  impl_->hooks.remove(hook);
}

std::unique_ptr<TaskRunner> Shard::make_worker(const std::string& name) {
  return std::make_unique<Worker>(name);
}

void Shard::offload(Task work, Task done) {
  impl_->check_thread();
  if (!impl_->offloader) {
    impl_->offloader = std::make_unique<Worker>("offload");
    impl_->offloader->post([] {
      if (t_running_shard == nullptr) lower_priority();  // a threadless worker runs on the shard
    });
  }
  impl_->after_offloaded.push_back(std::move(done));
  impl_->offloader->post([impl = impl_.get(), work = std::move(work)]() mutable {
    if (impl->is_stopping()) return;
    std::exchange(work, nullptr)();
    impl->post([impl] {
      Task next = std::move(impl->after_offloaded.front());
      impl->after_offloaded.pop_front();
      next();
    });
  });
}

boost::asio::io_context& Shard::io() { return impl_->io; }

}  // namespace gantry::runtime
