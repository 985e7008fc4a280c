// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/platform/fiber.h"

#include <ucontext.h>

#include <cassert>

#if defined(GANTRY_SANITIZED)
#include <sanitizer/common_interface_defs.h>
#endif

namespace gantry::featuresim {

namespace {

struct Fiber {
  static constexpr std::size_t kStackBytes = 1 << 20;

  std::function<void()> body;
  std::unique_ptr<char[]> stack = std::make_unique_for_overwrite<char[]>(kStackBytes);
  ucontext_t context{};
  std::uint64_t wakes = 0;
};

ucontext_t scheduler;
Fiber* running = nullptr;

// Tells AddressSanitizer that the thread moves to another stack.
struct Stack {
  const void* bottom = nullptr;
  std::size_t bytes = 0;
};
Stack scheduler_stack;
#if defined(GANTRY_SANITIZED)
void begin_switch(void** own_frames, Stack to) {
  __sanitizer_start_switch_fiber(own_frames, to.bottom, to.bytes);
}
Stack end_switch(void* own_frames) {
  Stack from;
  __sanitizer_finish_switch_fiber(own_frames, &from.bottom, &from.bytes);
  return from;
}
#else
void begin_switch(void** /*own_frames*/, Stack /*to*/) {}
Stack end_switch(void* /*own_frames*/) { return {}; }
#endif

void switch_context(ucontext_t& from, const ucontext_t& to, Stack stack) {
  void* frames = nullptr;
  begin_switch(&frames, stack);
  swapcontext(&from, &to);
  end_switch(frames);
}

void resume_soon(Fiber* fiber) {
  world().at(0, [fiber] {
    running = fiber;
    switch_context(scheduler, fiber->context, {fiber->stack.get(), Fiber::kStackBytes});
    running = nullptr;
    if (!fiber->body) fiber->stack.reset();
  });
}

void run_body() {
  scheduler_stack = end_switch(nullptr);
  running->body();
  running->body = nullptr;
  begin_switch(nullptr, scheduler_stack);  // without a place for its frames, they are freed
}

}  // namespace

void spawn(std::function<void()> body) {
  auto* const fiber = new Fiber{std::move(body)};  // a late Wake may outlive the body
  getcontext(&fiber->context);
  fiber->context.uc_stack.ss_sp = fiber->stack.get();
  fiber->context.uc_stack.ss_size = Fiber::kStackBytes;
  fiber->context.uc_link = &scheduler;
  makecontext(&fiber->context, run_body, 0);
  resume_soon(fiber);
}

void suspend(const std::function<void(Wake)>& start) {
  assert(running != nullptr);
  start([fiber = running, wakes = running->wakes] {
    if (fiber->wakes != wakes) return;
    ++fiber->wakes;
    resume_soon(fiber);
  });
  switch_context(running->context, scheduler, scheduler_stack);
}

void sleep_ms(std::int64_t ms) {
  suspend([ms](Wake wake) { world().at(1000 * ms, std::move(wake)); });
}

bool wait_until(const std::function<bool()>& condition, std::int64_t limit_ms) {
  const std::int64_t began_ms = now_ms();
  while (!condition()) {
    if (now_ms() - began_ms > limit_ms) return false;
    sleep_ms(std::clamp<std::int64_t>((now_ms() - began_ms) / 4, 20, kSecond));
  }
  return true;
}

std::shared_ptr<void> Turns::take() {
  wait_until([this, turn = taken_++] { return turn == over_; });
  return {this, [this](void*) { ++over_; }};
}

}  // namespace gantry::featuresim
