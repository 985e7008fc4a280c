// SPDX-License-Identifier: Apache-2.0
// Finds the filter with which a consumer group reads a topic. It comes from the group's
// subscription or, for consumers that send no heartbeats, from their latest request. Log shard
// only.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/bucket_walk.h"
#include "base/string_hash.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/context.h"
#include "protocol/subscription_data.h"

namespace gantry::broker {

struct FilterText {
  std::string type, expression;

  bool operator==(const FilterText&) const = default;
  std::size_t memory() const { return type.size() + expression.size(); }
};

inline bool matches_everything(std::string_view expression) {
  return expression.empty() || expression == protocol::kSubscribeAll;
}

class GroupFilters final : private LifecycleListener {
 public:
  GroupFilters(const MessagingContext& context, const ClientManager& clients, std::size_t bytes_max)
      : LifecycleListener(context.lifecycle),
        context_(context),
        clients_(clients),
        bytes_max_(bytes_max) {}

  struct Request {
    std::string_view group, topic;
    bool has_subscription = false;
    std::string_view expression_type, subscription;
  };
  // Remembers the request's filter. Call it for each accepted pull and POP request.
  void note(const Request& request) {
    if (!requested_.empty() || request.has_subscription) remember(request);
  }
  // Returns an empty filter, which matches everything, if the group's filter is unknown.
  FilterText find(std::string_view group, std::string_view topic) const;
  // Drops the filters of deleted groups and topics, in slices. Returns true after the last.
  bool forget_deleted(WorkBudget& budget);

 private:
  // Forgets the filters seen in requests, because a follower cannot keep them up to date.
  void on_following() override;
  void remember(const Request& request);

  const MessagingContext& context_;
  const ClientManager& clients_;
  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  // Maps a group and a topic to the filter of the latest pull or POP request.
  StringMap<StringMap<FilterText>> requested_;
  BucketWalk walk_;
};

}  // namespace gantry::broker
