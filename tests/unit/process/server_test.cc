// SPDX-License-Identifier: Apache-2.0
#include "process/server.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <memory>

#include "config/sidecar_config.h"

namespace gantry::process {
namespace {

// It is told to end as soon as it runs, and then hangs.
struct HangingApp {
  static constexpr int kThreads = 1;
  static constexpr std::chrono::seconds kStopMax{1};

  static Result<void> start() {
    ::kill(::getpid(), SIGTERM);
    return {};
  }
  static void stop() {
    while (true) ::pause();
  }
  static std::uint16_t port() { return 1; }
};

[[noreturn]] void run_hanging_app() {
  Server server("hanging", "a server that hangs", "none");
  using config::SidecarConfig;
  std::_Exit(server.run([] { return config::load_sidecar_config({}); },
                        &SidecarConfig::http_address,
                        [](const SidecarConfig&) { return std::make_unique<HangingApp>(); },
                        [](const HangingApp&) { return HangingApp::port(); }));
}

TEST(ServerDeathTest, AStopThatHangsEndsTheProcess) {
  EXPECT_EXIT(run_hanging_app(), ::testing::KilledBySignal(SIGALRM), "");
}

}  // namespace
}  // namespace gantry::process
