// SPDX-License-Identifier: Apache-2.0
// The member from which a backup is read. All calls block.
#pragma once

#include <string>

#include "backup/archive.h"
#include "client/connections.h"
#include "lineage/lineage.h"

namespace gantry::backup {

class Source {
 public:
  Source(client::Connections& connections, std::string address, Pause pause)
      : connections_(connections), address_(std::move(address)), pause_(std::move(pause)) {}
  const std::string& address() const { return address_; }

  // Describes the committed log.
  struct Extent {
    std::int64_t begin = 0, end = 0, file_bytes = 0;
    std::int64_t own_from = 0;  // records before it may be those of Apache RocketMQ
    std::string set;
    lineage::Lineage lineage;
  };
  Result<Extent> extent();
  Result<std::string> read_log(std::int64_t position, std::int64_t bytes);

  struct State {
    std::int64_t begin = 0, end = 0, term = 0;
    std::string membership, terms, snapshot;
    bool has_segments = false;  // also false if the member's release cannot send them
  };
  Result<State> read_state();
  Result<std::string> read_segment(const std::string& object, std::int64_t at, std::int64_t bytes);

 private:
  Result<protocol::Command> ask(const protocol::Command& request);
  Result<void> take(const protocol::Command& answer, std::string_view field,
                    std::int64_t& number) const;

  client::Connections& connections_;
  const std::string address_;
  const Pause pause_;
};

}  // namespace gantry::backup
