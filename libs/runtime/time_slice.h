// SPDX-License-Identifier: Apache-2.0
// How long the kernel lets a thread run without interruption when other threads want its CPU.
#pragma once

#include <chrono>

namespace gantry::runtime {

// Sets the calling thread's time slice. Linux 6.12 and later lets a waking thread with a short
// slice preempt threads with longer ones, without giving it more CPU time. Needs no privilege.
// Threads that the caller starts get the default slice. Does nothing if the kernel lacks the
// feature or a sandbox forbids the call.
void set_time_slice(std::chrono::nanoseconds slice);

// Returns the calling thread's slice, or 0 if the kernel does not report it.
std::chrono::nanoseconds time_slice();

// Under CPU contention, the calling thread then gets about a third of the time that others get.
void lower_priority();

}  // namespace gantry::runtime
