// SPDX-License-Identifier: Apache-2.0
// Finds and checks the topic of a message. Like RocketMQ, it creates a missing topic from a
// template on the first send, and retry and dead-letter topics on demand. Log shard only.
#pragma once

#include <cstdint>
#include <list>
#include <string>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/messaging/append/send_request.h"
#include "broker/messaging/context.h"
#include "broker/messaging/quota/creation_quota.h"
#include "protocol/topic_config.h"

namespace gantry::broker {

class TopicResolver {
 public:
  using Resolved = std::expected<const protocol::TopicConfig*, Refusal>;  // never null
  using For = state::Proposals::For;

  TopicResolver(MessagingContext& context, CreationQuota& creations, For whom = For::kClient)
      : context_(context), creations_(creations), whom_(whom) {}

  // Returns a resolver for validation, which only pretends to create topics. While it lives, it
  // counts those topics against the limits on further topics.
  TopicResolver preview() const {
    TopicResolver resolver(context_, creations_, whom_);
    resolver.is_preview_ = true;
    return resolver;
  }
  bool has_drafts() const { return !drafts_.empty(); }

  // Returns the topic of `send`, creating it if allowed. Refuses invalid and reserved names.
  Resolved for_send(const SendRequest& send);
  // Returns the topic %RETRY%group, creating it if it is missing.
  Resolved retry_topic(std::string_view group, std::int32_t queue_nums, bool unit_mode = false);
  // The topic from which the group's POP consumers get retries of `topic`, created if missing.
  Resolved pop_retry_topic(std::string_view group, std::string_view topic);
  Resolved dlq_topic(std::string_view group);

 private:
  // `user` is charged for the topic. Omit it for retry and dead-letter topics, which have no quota.
  Resolved create(protocol::TopicConfig config, std::string_view user = {});
  MessagingContext& context_;
  CreationQuota& creations_;
  const For whom_;
  bool is_preview_ = false;
  std::list<protocol::TopicConfig> drafts_;
};

}  // namespace gantry::broker
