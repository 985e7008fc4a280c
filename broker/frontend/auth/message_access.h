// SPDX-License-Identifier: Apache-2.0
// Permissions for stored messages. System, retry and dead-letter topics and light message queues
// hold messages of other topics, and the rules of those topics apply too (ADR 0022).
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "access/policy.h"
#include "broker/common/refusal.h"
#include "protocol/record.h"

namespace gantry::broker {

// Returns whether the user of a request may read a message. A null function allows every message.
using MessageCheck = std::function<bool(const protocol::RecordView&)>;

bool holds_messages_of_other_topics(std::string_view topic);

// Evaluates the rules of one user. It must not outlive the user or the address.
class TopicRights {
 public:
  TopicRights(const access::User& user, std::string_view address, access::Actions actions)
      : user_(user), address_(address), actions_(actions) {}

  bool allow(std::string_view topic) const;
  bool allow_every_topic() const;
  // `source` is the topic from which the request reads; empty if it reads by log position.
  bool allow(const protocol::RecordView& record, std::string_view source) const;

 private:
  // Returns whether an allow rule (a deny rule if !allows) covers the topic by name or prefix.
  bool has_named_rule(std::string_view topic, bool allows) const;
  bool deny_by_name(std::string_view topic) const;

  const access::User& user_;
  std::string_view address_;
  access::Actions actions_;
};

// `records` holds encoded messages back to back. `check` must not be null.
std::string readable_records(std::string_view records, const MessageCheck& check);
Verdict check_records(std::string_view records, const MessageCheck& check);

}  // namespace gantry::broker
