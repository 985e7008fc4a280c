// SPDX-License-Identifier: Apache-2.0
// The offsets of many topics and the lag of many groups of one broker, with few requests. Brokers
// without code 290007, such as Apache RocketMQ, are asked once per name.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/common/context.h"
#include "protocol/summaries.h"

namespace gantry::cli {

class SummarySource {
 public:
  // The names are listed in the order in which they will be asked for, each once.
  SummarySource(Context& context, std::string address, std::vector<std::string> topics,
                std::vector<std::string> groups, bool with_ages);

  Result<protocol::TopicSummary> topic(const std::string& name);
  // Returns nullopt if the caller must fall back to RocketMQ's requests.
  std::optional<protocol::GroupSummary> group(const std::string& name);

 private:
  struct Names {
    std::vector<std::string> all;
    std::size_t next = 0;  // where the search for a name begins

    // Returns `name` and the following names as a header field. Empty if `name` is out of order.
    std::string take_batch(const std::string& name);
  };

  void ask(const protocol::SummariesHeader& wanted);

  Context& context_;
  const std::string address_;
  const bool with_ages_;
  Names topics_, groups_;
  bool has_bulk_request_ = true;
  protocol::Summaries known_;
};

}  // namespace gantry::cli
