// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/platform/process.h"

#include <cstdlib>
#include <map>

#include "memory/process_memory.h"
#include "runtime/process_limits.h"

namespace gantry::featuresim {

namespace {

sim::World* the_world = nullptr;
std::map<const runtime::Shard*, Process*> processes;

struct NoMemory final : memory::ProcessMemory {
  std::size_t resident_bytes() override { return 0; }
  void trim() override {}
};

}  // namespace

void create_world(std::uint64_t seed) { the_world = new sim::World(seed); }
sim::World& world() { return *the_world; }
Process& process_of(const runtime::Shard& shard) { return *processes.at(&shard); }

runtime::Shard& client_shard() {
  static runtime::Shard shard(kClientIp);
  return shard;
}

// The linker sends calls here that would make a run depend on the machine; see CMakeLists.txt.
std::int64_t steady_ns() asm("__wrap__ZNSt6chrono3_V212steady_clock3nowEv");
std::int64_t wall_ns() asm("__wrap__ZNSt6chrono3_V212system_clock3nowEv");
unsigned random_word() asm("__wrap__ZNSt13random_device9_M_getvalEv");
int process_id() asm("__wrap_getpid");
runtime::ProcessLimits limits() asm("__wrap__ZN6gantry7runtime14process_limitsEv");
std::unique_ptr<memory::ProcessMemory> used_memory() asm(
    "__wrap__ZN6gantry6memory12this_processEv");

std::int64_t steady_ns() {
  return 1'000'000'000'000 + (the_world == nullptr ? 0 : 1000 * world().now_us());
}
std::int64_t wall_ns() { return 1'700'000'000'000'000'000 + steady_ns(); }
unsigned random_word() { return static_cast<unsigned>(world().seed()); }
int process_id() { return 1; }
runtime::ProcessLimits limits() { return {.cpus = 1, .memory_bytes = 256 << 20}; }
std::unique_ptr<memory::ProcessMemory> used_memory() { return std::make_unique<NoMemory>(); }

}  // namespace gantry::featuresim

namespace gantry::runtime {

struct Shard::Impl {
  sim::SimLoop& loop;
};

Shard::Shard(std::string name) {
  auto* const process = featuresim::processes[this] = new featuresim::Process{std::move(name)};
  impl_ = std::make_unique<Impl>(Impl{process->loop});
}
Shard::~Shard() { stop(); }
void Shard::stop() { impl_->loop.kill(); }
void Shard::post(Task task) { impl_->loop.post(std::move(task)); }
bool Shard::on_shard() const { return true; }
void Shard::schedule(IterationHook& hook) { impl_->loop.schedule(hook); }
void Shard::unschedule(IterationHook& hook) { impl_->loop.unschedule(hook); }
void Shard::offload(Task work, Task done) { Loop::offload(std::move(work), std::move(done)); }

std::unique_ptr<Timer> Shard::after(std::chrono::milliseconds delay, Task task) {
  return impl_->loop.after(delay, std::move(task));
}
std::unique_ptr<Timer> Shard::every(std::chrono::milliseconds period, Task task) {
  return impl_->loop.every(period, std::move(task));
}
std::unique_ptr<Timer> Shard::at(Clock::time_point when, Task task) {
  return after(std::chrono::ceil<std::chrono::milliseconds>(when - Clock::now()), std::move(task));
}
std::unique_ptr<TaskRunner> Shard::make_worker(const std::string& name) {
  return impl_->loop.make_worker(name);
}

// Simulated code must not use threads or sockets.
void Shard::start() { std::abort(); }
void Shard::run() { std::abort(); }
void Shard::join() { std::abort(); }
bool Shard::call(Task, std::chrono::milliseconds) { std::abort(); }
boost::asio::io_context& Shard::io() { std::abort(); }

}  // namespace gantry::runtime
