// SPDX-License-Identifier: Apache-2.0
// The part of a cluster that a finding is about. A plain value.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace gantry::cli {

struct Subject {
  enum Kind : std::uint8_t {
    kCluster,
    kNameServer,
    kBroker,
    kBrokerSet,
    kTopic,
    kGroup,
    kUser,
    kTopics,
    kGroups
  };

  Kind kind = kCluster;
  std::string name{};

  // Such as "broker set broker-a".
  std::string text() const {
    constexpr std::array<std::string_view, 9> kWords = {"cluster",     "NameServer ", "broker ",
                                                        "broker set ", "topic ",      "group ",
                                                        "user ",       "topics",      "groups"};
    return std::string(kWords[kind]) + name;
  }
  std::string_view json_kind() const {
    constexpr std::array<std::string_view, 9> kKinds = {"cluster",    "nameserver", "broker",
                                                        "broker-set", "topic",      "group",
                                                        "user",       "cluster",    "cluster"};
    return kKinds[kind];
  }
};

}  // namespace gantry::cli
