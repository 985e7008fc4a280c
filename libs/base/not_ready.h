// SPDX-License-Identifier: Apache-2.0
// Why a server is not ready: a message for people and a reason code for programs. The reasons are
// part of the response to /readyz?format=json: the sidecar turns them into Kubernetes Events, and
// docs/reference/chart.md lists them.
#pragma once

#include <string>
#include <string_view>

namespace gantry {

struct NotReady {
  std::string text{};
  std::string_view reason{};  // one of the constants below, or empty
};

namespace reason {

// These states are temporary or intentional.
inline constexpr std::string_view kStarting = "Starting";
inline constexpr std::string_view kStopping = "Stopping";
inline constexpr std::string_view kInMaintenance = "InMaintenance";
inline constexpr std::string_view kCatchingUp = "CatchingUp";
inline constexpr std::string_view kLearner = "Learner";
inline constexpr std::string_view kRegistrationPending = "RegistrationPending";
// These need somebody's attention.
inline constexpr std::string_view kEventLoopHangs = "EventLoopHangs";
inline constexpr std::string_view kBrokerSetNotFormed = "BrokerSetNotFormed";
inline constexpr std::string_view kNoLeader = "NoLeader";
inline constexpr std::string_view kGivenUp = "GivenUp";
inline constexpr std::string_view kStandbyWaiting = "StandbyWaiting";
inline constexpr std::string_view kNameServerUnresolvable = "NameServerUnresolvable";
inline constexpr std::string_view kNameServerUnreachable = "NameServerUnreachable";
inline constexpr std::string_view kNameServerRefused = "NameServerRefused";

}  // namespace reason
}  // namespace gantry
