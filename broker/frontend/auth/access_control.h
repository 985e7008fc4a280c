// SPDX-License-Identifier: Apache-2.0
// Lets a request through if its user may make it: the user's password has signed it, and rules
// allow what it wants (RequestTraits::needs). It is a filter before every handler, with the meaning
// of RocketMQ's access control (ACL 2.0). For the requests with which clients send and consume, a
// connection proves its user once and then from time to time. Log shard only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "access/login_limit.h"
#include "access/signature.h"
#include "broker/common/topic_check.h"
#include "broker/control/context.h"
#include "broker/frontend/auth/message_access.h"
#include "broker/frontend/auth/request_traits.h"
#include "broker/frontend/forwarding/forwarded_fields.h"
#include "logging/log.h"
#include "remoting/exchange.h"

namespace gantry::broker {

using remoting::Exchange;

class AccessControl final : private LifecycleListener {
 public:
  // `first_user`: counts until there is a user of that name.
  AccessControl(BrokerContext& context, access::LiveCredentials first_user)
      : LifecycleListener(context.lifecycle, Stage::kFrontend),
        context_(context),
        first_user_(std::move(first_user)) {}

  // False: it has been refused and answered.
  bool admit(const RequestTraits& traits, Exchange& exchange);
  // The same for a call of another protocol, which proves its user every time. Returns why not.
  struct Claim {
    std::string_view user;
    const std::string& address;
    std::function<bool(const std::string& password)> is_signed_with;
  };
  struct Denial {
    std::string why;
    bool is_proved;  // the user is who it claims to be, but lacks a right
  };
  std::expected<void, Denial> check(std::string_view call, const Claim& claim, const Needs& needs);

  // Of a request that was admitted. Without access control everybody is one.
  bool is_super(const protocol::CommandView& request) const;
  // The user for whose quotas a request counts, if it is admitted. Empty: none, because it is
  // anonymous or a member's own.
  std::string_view quota_user(const Exchange& exchange) const {
    return has_user_quotas() ? quota_user(exchange.request()) : std::string_view();
  }
  bool has_user_quotas() const {
    return !context_.storage.state().quotas().all(protocol::QuotaKind::kUser).empty();
  }
  std::string_view quota_user(std::string_view claimed) const;
  // For what turns out after the request was admitted; may outlive it.
  TopicCheck topic_check(const Exchange& exchange) const;
  // For the messages that an admitted request reads from `source`, or by position if that is empty.
  MessageCheck message_check(const Exchange& exchange, std::string_view source,
                             access::Actions actions = access::kSub) const {
    if (!checks_messages_of(source)) return {};
    return request_message_check(exchange, source, actions);
  }
  bool checks_messages_of(std::string_view source) const {
    return context_.config.authorization_enabled &&
           (source.empty() || holds_messages_of_other_topics(source));
  }
  struct Client {
    std::string user, address;
  };
  TopicCheck topic_check(Client client) const;
  MessageCheck message_check(Client client, std::string_view source, access::Actions actions) const;

  struct Stats {
    std::uint64_t anonymous = 0;    // admitted without a user
    std::uint64_t not_proved = 0;   // refused: who it is
    std::uint64_t not_allowed = 0;  // refused: what it wants
  };
  const Stats& stats() const { return stats_; }

 private:
  void on_session_ended(net::ConnectionId id) override { sessions_.erase(id); }
  // What a connection has proved.
  struct Session {
    struct Allowed {
      access::Kind kind;
      std::string name;
      access::Actions actions;
    };
    std::string user;
    bool is_super = false;
    bool is_member = false;  // of this broker set
    std::int64_t proved_until_us = 0;
    std::uint64_t users_version = 0;  // of the table when it was proved
    std::vector<Allowed> allowed{};   // the latest, so that clients that repeat themselves are fast
  };

  MessageCheck request_message_check(const Exchange& exchange, std::string_view source,
                                     access::Actions actions) const;
  std::string_view quota_user(const protocol::CommandView& request) const;
  void find_needs(const RequestTraits& traits, const Exchange& exchange);
  // These return why not.
  std::expected<void, std::string> authenticate(Session& session, const Claim& claim);
  std::expected<void, std::string> authorize(Session& session, const Needs& needs,
                                             const std::string& address);
  bool remembers(const Session& session, const access::Wanted& wanted) const;
  bool is_anonymous(std::string_view user) const;  // and therefore served unchecked
  bool is_super(std::string_view user) const;
  void note_change(const RequestTraits& traits, const Exchange& exchange, std::string_view user);
  bool refuse(Exchange& exchange, Cause cause, std::string why);

  BrokerContext& context_;
  const access::LiveCredentials first_user_;
  std::unordered_map<net::ConnectionId, Session> sessions_;
  access::LoginLimit logins_;
  Needs needs_;  // of the request at hand
  Stats stats_;
  RateLimit refusals_{1000};
};

}  // namespace gantry::broker
