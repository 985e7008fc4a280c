// SPDX-License-Identifier: Apache-2.0
// What a leader sends for the state: a snapshot, and then commands. A state that has accepted them
// must survive a snapshot of its own.
#include <fuzzer/FuzzedDataProvider.h>

#include <cstdio>
#include <cstdlib>

#include "logging/log.h"
#include "state/state_machine.h"

namespace gantry::state {
namespace {

void play(FuzzedDataProvider& input) {
  StateMachine machine;
  if (input.ConsumeBool() && !machine.load_snapshot(input.ConsumeRandomLengthString())) return;
  if (machine.applied().v > INT64_MAX / 2) return;  // no log gets that far
  while (input.remaining_bytes() > 0) {
    if (!machine.apply(machine.applied() + 100, input.ConsumeRandomLengthString())) return;
  }
  StateMachine next;
  const auto loaded = next.load_snapshot(machine.serialize_snapshot());
  if (loaded && next.digest() == machine.digest()) return;
  std::fprintf(stderr, "%s\n", loaded ? "the state changes" : loaded.error().message.c_str());
  std::abort();
}

}  // namespace
}  // namespace gantry::state

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gantry::logging::set_level(gantry::logging::Level::kOff);
  FuzzedDataProvider input(data, size);
  gantry::state::play(input);
  return 0;
}
