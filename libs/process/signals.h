// SPDX-License-Identifier: Apache-2.0
// Signals that Gantry's processes act on: stop (SIGTERM, SIGINT), reload the configuration
// (SIGHUP), and restart the server (SIGRTMIN, from the process itself). One thread receives them
// with sigwait(); only the stop timer and fatal signals have handlers.
#pragma once

#include <chrono>
#include <csignal>

namespace gantry::process {

// Call before any thread exists. Threads inherit the mask, so only wait_for_signal() gets them.
sigset_t block_signals();
// Blocks until one of `signals` arrives, and returns it.
int wait_for_signal(const sigset_t& signals);
// Returns false if neither SIGTERM nor SIGINT arrives within `time`.
bool wait_for_stop_signal(std::chrono::milliseconds time);
// Makes Server::run() stop its server and start a new one. Any thread.
void ask_to_start_again();

}  // namespace gantry::process
