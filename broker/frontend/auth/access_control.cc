// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/auth/access_control.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "config/option.h"
#include "net/connection.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("access");
constexpr Logger kAudit("audit");
constexpr std::size_t kAllowedMax = 8;  // cached permissions per session
constexpr access::Actions kChanges = access::kCreate | access::kUpdate | access::kDelete;

// `codes` is a comma-separated list of numbers.
bool is_listed(std::string_view codes, std::int32_t code) {
  if (codes.empty()) return false;
  const std::vector<std::string> items = config::split_list(codes, ',');
  return std::ranges::find(items, std::to_string(code)) != items.end();
}

std::string text_of(const access::Wanted& wanted) {
  const access::Resource resource{wanted.kind,
                                  wanted.name.empty() ? access::Match::kAny : access::Match::kName,
                                  std::string(wanted.name)};
  return fmt::format("{} {}", fmt::join(access::names_of(wanted.actions), " or "), resource.text());
}

constexpr std::string_view kNeedsUser =
    "anonymousAllowed grants only sending, consuming, topics, groups and status: this request "
    "needs the credentials of a user";

// All that anonymousAllowed grants: any use of topics and groups, and looking at the cluster.
bool is_for_everybody(const Needs& needs) {
  constexpr access::Actions kOnCluster = access::kGet | access::kList | access::kPub;
  return !needs.only_super() && !needs.is_privileged() &&
         std::ranges::all_of(needs.all(), [](const access::Wanted& wanted) {
           return wanted.kind == access::Kind::kTopic || wanted.kind == access::Kind::kGroup ||
                  (wanted.actions & ~kOnCluster) == 0;
         });
}

bool says_it_is_forwarded(const protocol::CommandView& request) {
  return request.ext.find(kForwardedUser) || request.ext.find(kForwardedBornHost) ||
         request.ext.find(kForwardHops);
}

// For a forwarded request, the client's user and address come from header fields that the
// forwarding member has added.
AccessControl::Client requesting_client(const Exchange& exchange) {
  const protocol::ExtFields& fields = exchange.request().ext;
  AccessControl::Client client{
      std::string(fields.find(kForwardedUser).value_or(fields.get(access::kUser))),
      exchange.connection().peer().host};
  if (const auto born = fields.find(kForwardedBornHost)) {
    if (const auto parsed = net::parse_host_port(*born)) client.address = parsed->host;
  }
  return client;
}

}  // namespace

bool AccessControl::admit_site_link(Exchange& exchange) {
  const net::Connection& connection = exchange.connection();
  const std::int64_t now_us = context_.clock.steady_us();
  if (!site_links_.contains(connection.id()) &&
      !site_logins_.has_tries(connection.peer().host, now_us)) {
    return refuse(
        exchange, Cause::kNotAuthenticated,
        "too many requests from this address had wrong siteCredentials, try again in a minute");
  }
  if (!context_.site.empty() && access::is_signed_by(exchange.request(), context_.site.get())) {
    site_links_.insert(connection.id());
    return true;
  }
  if (!context_.site.empty() &&
      exchange.request().ext.get(access::kUser) == context_.site.get().user)
    site_logins_.failed(connection.peer().host, now_us);
  return refuse(
      exchange, Cause::kNotAuthenticated,
      "the request is not signed with siteCredentials, which must be the same at both sites");
}

bool AccessControl::is_granted_to_anonymous(const RequestTraits& traits, const Exchange& exchange) {
  // Members that have no credentials yet forward their clients' calls. check() judges each call.
  if (exchange.request().code == protocol::to_int(protocol::RequestCode::kGrpcCall)) return true;
  if (traits.needs == needs::only_super_users || traits.is_about_users) return false;
  if (traits.frequent) return true;  // sending and consuming
  find_needs(traits, exchange);
  return is_for_everybody(needs_);
}

bool AccessControl::admit(const RequestTraits& traits, Exchange& exchange) {
  if (traits.is_site_link) return admit_site_link(exchange);
  const config::BrokerConfig& config = context_.config;
  const std::int32_t code = exchange.request().code;
  if (!config.authentication_enabled || is_listed(config.authentication_whitelist, code)) {
    return true;
  }
  const std::string_view user = exchange.request().ext.get(access::kUser);
  if (is_anonymous(user)) {
    if (!is_granted_to_anonymous(traits, exchange) || exchange.request().ext.find(kForwardedUser))
      return refuse(exchange, Cause::kNotAuthenticated, std::string(kNeedsUser));
    ++stats_.anonymous;
    if (!traits.frequent) note_change(traits, exchange, "(anonymous)");
    return true;
  }
  Session& session = sessions_[exchange.connection().id()];
  const bool is_proved = traits.frequent && session.user == user && !user.empty() &&
                         session.users_version == context_.storage.state().users().version() &&
                         context_.clock.steady_us() < session.proved_until_us;
  const std::string& address = exchange.connection().peer().host;
  // A proof renews the session early, so that the shard does not have to compute a signature.
  const std::uint64_t proof = exchange.request().proof;
  if (!is_proved || (proof != 0 && logins_.has_tries(address, context_.clock.steady_us()))) {
    const auto has_signed = [&](const std::string& password) {
      return access::is_signed_with(exchange.request(), password);
    };
    if (auto ok = authenticate(session, {user, address, has_signed, proof}); !ok) {
      return refuse(exchange, Cause::kNotAuthenticated, ok.error());
    }
  }
  if (!session.is_member && says_it_is_forwarded(exchange.request())) {
    return refuse(exchange, Cause::kNotAuthenticated,
                  "only members of the broker set may forward requests");
  }
  // A member that has no access control yet signs whatever it forwards.
  if (config.anonymous_allowed && !traits.frequent && exchange.request().ext.find(kForwardHops) &&
      is_anonymous(exchange.request().ext.get(kForwardedUser)) &&
      !is_granted_to_anonymous(traits, exchange)) {
    return refuse(exchange, Cause::kNotAuthenticated, std::string(kNeedsUser));
  }
  // Some admin requests need a super user even with authorization disabled. So disabling it skips
  // the permission check only for sending and consuming (traits.frequent).
  const bool may_be_forbidden =
      config.authorization_enabled || !traits.frequent || traits.needs == needs::only_super_users;
  if (!session.is_super && may_be_forbidden && !is_listed(config.authorization_whitelist, code)) {
    find_needs(traits, exchange);
    if (auto ok = authorize(session, needs_, address); !ok) {
      return refuse(exchange, Cause::kNotAllowed, ok.error());
    }
  }
  if (!traits.frequent) note_change(traits, exchange, user);
  return true;
}

std::expected<void, AccessControl::Denial> AccessControl::check(std::string_view call,
                                                                const Claim& claim,
                                                                const Needs& needs) {
  if (!context_.config.authentication_enabled) return {};
  if (is_anonymous(claim.user)) {
    if (!is_for_everybody(needs)) {
      ++stats_.not_proved;
      kLog.warn(refusals_, "{} rejected: {} from={}", call, kNeedsUser, claim.address);
      return std::unexpected(Denial{std::string(kNeedsUser), false});
    }
    ++stats_.anonymous;
    return {};
  }
  Session session;
  auto verdict = authenticate(session, claim);
  const bool is_proved = verdict.has_value();
  if (!is_proved) {
    ++stats_.not_proved;
  } else if (!session.is_super && context_.config.authorization_enabled) {
    verdict = authorize(session, needs, claim.address);
    if (!verdict) ++stats_.not_allowed;
  }
  if (verdict) return {};
  kLog.warn(refusals_, "{} rejected: {} from={}", call, verdict.error(), claim.address);
  return std::unexpected(Denial{std::move(verdict).error(), is_proved});
}

AccessControl::Trust AccessControl::trust_in(const Exchange& exchange) const {
  const config::BrokerConfig& config = context_.config;
  const protocol::CommandView& request = exchange.request();
  if (!config.authentication_enabled || is_listed(config.authentication_whitelist, request.code))
    return Trust::kFull;
  if (is_anonymous(request.ext.get(access::kUser))) return Trust::kAnonymous;
  const auto session = sessions_.find(exchange.connection().id());
  const bool is_proved =
      session != sessions_.end() && context_.clock.steady_us() < session->second.proved_until_us;
  return is_proved ? Trust::kFull : Trust::kNone;
}

bool AccessControl::is_signed_with(const Claim& claim, const std::string& password) {
  return passwords_->confirm(claim.proof, claim.user, password, claim.is_signed_with);
}

bool AccessControl::is_by(const Claim& claim, const access::Credentials& credentials) {
  const auto has_signed = [&](const std::string& password) {
    return is_signed_with(claim, password);
  };
  return claim.user == credentials.user &&
         (has_signed(credentials.password) ||
          std::ranges::any_of(credentials.also_accepted, has_signed));
}

void AccessControl::find_needs(const RequestTraits& traits, const Exchange& exchange) {
  needs_.begin(context_.config.broker_cluster_name);
  traits.needs(exchange.request(), needs_);
}

std::expected<void, std::string> AccessControl::authenticate(Session& session, const Claim& claim) {
  const std::string_view name = claim.user;
  if (name.empty())
    return std::unexpected("the request has no credentials: AccessKey and Signature are expected");
  const std::string& address = claim.address;
  const std::int64_t now_us = context_.clock.steady_us();
  if (!logins_.has_tries(address, now_us)) {
    return std::unexpected(fmt::format(
        "too many requests from {} had a wrong signature, try again in a minute", address));
  }
  session = {.user = std::string(name)};
  const state::UserTable& users = context_.storage.state().users();
  const access::User* const known = users.find(name);
  const bool is_member = is_by(claim, context_.member.get()) || is_by(claim, context_.site.get());
  const bool is_first = known == nullptr && is_by(claim, first_user_.get());
  // An unknown user gets the same response as a wrong signature, so user names stay secret.
  if (!is_member && !is_first && (known == nullptr || !is_signed_with(claim, known->password))) {
    logins_.failed(address, now_us);
    session = {};
    return std::unexpected(
        fmt::format("user {} is unknown, or the signature does not match the password", name));
  }
  if (!is_member && !is_first && !known->enabled) {
    session = {};
    return std::unexpected(fmt::format("user {} is disabled", name));
  }
  session.is_member = is_member;
  session.is_super = is_member || is_first || known->is_super;
  session.users_version = users.version();
  session.proved_until_us =
      now_us +
      std::int64_t{context_.config.stateful_authentication_cache_expired_second} * 1'000'000;
  passwords_->session_us.store(session.proved_until_us - now_us, std::memory_order_relaxed);
  return {};
}

std::expected<void, std::string> AccessControl::authorize(Session& session, const Needs& needs,
                                                          const std::string& address) {
  const bool has_rules = context_.config.authorization_enabled;
  if (needs.only_super() || (!has_rules && needs.is_privileged())) {
    return std::unexpected(
        fmt::format("user {} is not a super user, which this request requires", session.user));
  }
  if (!has_rules) return {};
  const access::User* const user = context_.storage.state().users().find(session.user);
  if (needs.reads_any_topic() &&
      !TopicRights(*user, address, access::kSub | access::kGet).allow_every_topic()) {
    return std::unexpected(
        fmt::format("user {} may not read every topic, which this request requires", session.user));
  }
  for (const access::Wanted& wanted : needs.all()) {
    if (remembers(session, wanted)) continue;
    const access::Decision decision = access::decide(user->rules, wanted, address);
    if (decision == access::Decision::kNoRule && needs.is_implied_for(*user)) {
      // A lookup is implied only where the user sends or consumes. Each action is decided alone,
      // so that a rule against one does not take away the other.
      const auto allows = [&](access::Actions action) {
        return access::decide(user->rules, {wanted.kind, wanted.name, action}, address) ==
               access::Decision::kAllowed;
      };
      if (wanted.actions != access::kGet || allows(access::kSub) || allows(access::kPub)) continue;
    }
    if (decision != access::Decision::kAllowed) {
      return std::unexpected(fmt::format(
          "user {} may not {} from {}: {}", session.user, text_of(wanted), address,
          decision == access::Decision::kDenied ? "a rule denies it" : "no rule allows it"));
    }
    if (session.allowed.size() == kAllowedMax) session.allowed.erase(session.allowed.begin());
    session.allowed.push_back({wanted.kind, std::string(wanted.name), wanted.actions});
  }
  return {};
}

bool AccessControl::remembers(const Session& session, const access::Wanted& wanted) const {
  return std::ranges::any_of(session.allowed, [&](const Session::Allowed& allowed) {
    return allowed.kind == wanted.kind && allowed.actions == wanted.actions &&
           allowed.name == wanted.name;
  });
}

// An unknown user counts as anonymous too, because a client may still send an old access key that
// was ignored while access control was off.
bool AccessControl::is_anonymous(std::string_view user) const {
  if (!context_.config.anonymous_allowed) return false;
  return user.empty() ||
         (context_.storage.state().users().find(user) == nullptr && !is_super(user));
}

bool AccessControl::is_super(std::string_view user) const {
  const access::User* const known = context_.storage.state().users().find(user);
  if (known != nullptr) return known->is_super;
  return user == context_.member.get().user || user == first_user_.get().user ||
         (!context_.site.empty() && user == context_.site.get().user);
}

bool AccessControl::is_super(const protocol::CommandView& request) const {
  if (!context_.config.authentication_enabled) return true;
  const std::string_view user =
      request.ext.find(kForwardedUser).value_or(request.ext.get(access::kUser));
  return !is_anonymous(user) && (user.empty() || is_super(user));
}

std::vector<std::string> AccessControl::super_passwords(std::string_view user) const {
  std::vector<std::string> passwords;
  const auto add = [&](const access::Credentials& configured) {
    if (configured.empty() || configured.user != user) return;
    passwords.push_back(configured.password);
    passwords.append_range(configured.also_accepted);
  };
  add(context_.member.get());
  const access::User* const known = context_.storage.state().users().find(user);
  if (known == nullptr) add(first_user_.get());
  if (known != nullptr && known->is_super && known->enabled) passwords.push_back(known->password);
  return passwords;
}

std::string_view AccessControl::quota_user(const protocol::CommandView& request) const {
  const std::string_view signer = request.ext.get(access::kUser);
  if (is_anonymous(signer) || is_listed(context_.config.authentication_whitelist, request.code))
    return {};
  return quota_user(request.ext.find(kForwardedUser).value_or(signer));
}

std::string_view AccessControl::quota_user(std::string_view claimed) const {
  const bool counts = context_.config.authentication_enabled && !is_anonymous(claimed) &&
                      claimed != context_.member.get().user;
  return counts ? claimed : std::string_view();
}

TopicCheck AccessControl::topic_check(const Exchange& exchange) const {
  if (!context_.config.authorization_enabled || is_super(exchange.request())) return {};
  const Client client = requesting_client(exchange);
  TopicCheck check = topic_check(client);
  if (!check || !exchange.request().is_oneway()) return check;
  return [this, check = std::move(check), user = client.user, code = exchange.request().code](
             std::string_view topic, access::Actions actions) {
    if (check(topic, actions)) return true;
    denied_one_way_.note(
        code, user,
        fmt::format("user {} may not {}", user, text_of({access::Kind::kTopic, topic, actions})),
        context_.clock.wall_ms());
    return false;
  };
}

TopicCheck AccessControl::topic_check(Client client) const {
  if (!context_.config.authorization_enabled || is_anonymous(client.user) || is_super(client.user))
    return {};
  return [this, client = std::move(client)](std::string_view topic, access::Actions actions) {
    const access::User* const known = context_.storage.state().users().find(client.user);
    return known != nullptr && known->enabled &&
           TopicRights(*known, client.address, actions).allow(topic);
  };
}

MessageCheck AccessControl::request_message_check(const Exchange& exchange, std::string_view source,
                                                  access::Actions actions) const {
  const std::int32_t code = exchange.request().code;
  if (is_listed(context_.config.authentication_whitelist, code) ||
      is_listed(context_.config.authorization_whitelist, code)) {
    return {};
  }
  return message_check(requesting_client(exchange), source, actions);
}

bool AccessControl::may_hide_messages(const Exchange& exchange, std::string_view source) const {
  if (!checks_messages_of(source) || !request_message_check(exchange, source, access::kSub))
    return false;
  const Client client = requesting_client(exchange);
  const access::User* const known = context_.storage.state().users().find(client.user);
  return known == nullptr ||
         !TopicRights(*known, client.address, access::kSub | access::kGet).allow_every_topic();
}

MessageCheck AccessControl::message_check(Client client, std::string_view source,
                                          access::Actions actions) const {
  if (is_anonymous(client.user) || is_super(client.user)) return {};
  return [this, client = std::move(client), source = std::string(source),
          actions](const protocol::RecordView& record) {
    const access::User* const known = context_.storage.state().users().find(client.user);
    const bool is_lookup = (actions & access::kGet) != 0;
    if (is_lookup && !is_topic_of_group(record.topic) && is_write_only(context_, record.topic))
      return false;
    return known != nullptr && known->enabled &&
           TopicRights(*known, client.address, actions).allow(record, source);
  };
}

AccessControl::RevocationCheck AccessControl::revocation_check(const Exchange& exchange,
                                                               std::string_view topic,
                                                               std::string_view group) const {
  const config::BrokerConfig& config = context_.config;
  const std::int32_t code = exchange.request().code;
  if (!config.authentication_enabled || is_listed(config.authentication_whitelist, code)) return {};
  // Empty names need no permission.
  if (is_listed(config.authorization_whitelist, code)) topic = group = {};
  return revocation_check(requesting_client(exchange), topic, group);
}

AccessControl::RevocationCheck AccessControl::revocation_check(Client client,
                                                               std::string_view topic,
                                                               std::string_view group) const {
  const state::UserTable& users = context_.storage.state().users();
  const access::User* const admitted = users.find(client.user);
  if (!context_.config.authentication_enabled || admitted == nullptr) return {};
  return [&config = context_.config, &users, version = users.version(),
          password = admitted->password, client = std::move(client), topic = std::string(topic),
          group = std::string(group)]() -> Verdict {
    using protocol::ResponseCode;
    if (users.version() == version) return {};
    const access::User* const user = users.find(client.user);
    if (user == nullptr || !user->enabled || user->password != password) {
      return broker::refuse(
          ResponseCode::kNoPermission, Cause::kNotAuthenticated,
          fmt::format("the credentials of user {} were revoked while the request waited",
                      client.user));
    }
    if (user->is_super || !config.authorization_enabled) return {};
    Needs needs;
    needs.topic(topic, access::kSub);
    needs.group(group, access::kSub);
    for (const access::Wanted& wanted : needs.all()) {
      if (access::decide(user->rules, wanted, client.address) == access::Decision::kAllowed)
        continue;
      return broker::refuse(ResponseCode::kNoPermission, Cause::kNotAllowed,
                            fmt::format("user {} may no longer {}", client.user, text_of(wanted)));
    }
    return {};
  };
}

void AccessControl::note_change(const RequestTraits& traits, const Exchange& exchange,
                                std::string_view user) {
  // A forwarded request passes here on both follower and leader. Only the leader logs it.
  if (traits.decides != Decides::kAnyMember && !context_.storage.accepting()) return;
  find_needs(traits, exchange);
  std::vector<std::string> changes;
  for (const access::Wanted& wanted : needs_.all()) {
    if ((wanted.actions & kChanges) != 0) changes.push_back(text_of(wanted));
  }
  if (changes.empty() && !needs_.only_super()) return;
  const protocol::CommandView& request = exchange.request();
  kAudit.info("{} {} user={} from={}", protocol::request_code_name(request.code),
              fmt::join(changes, ", "), request.ext.find(kForwardedUser).value_or(user),
              request.ext.find(kForwardedBornHost).value_or(exchange.connection().peer().text()));
}

bool AccessControl::refuse(Exchange& exchange, Cause cause, std::string why) {
  ++(cause == Cause::kNotAllowed ? stats_.not_allowed : stats_.not_proved);
  kLog.warn(refusals_, "{} rejected: {} from={}",
            protocol::request_code_name(exchange.request().code), why,
            exchange.connection().peer().text());
  if (const protocol::CommandView& request = exchange.request(); request.is_oneway())
    denied_one_way_.note(request.code, request.ext.get(access::kUser), why,
                         context_.clock.wall_ms());
  exchange.reply(protocol::ResponseCode::kNoPermission, cause, std::move(why));
  return false;
}

}  // namespace gantry::broker
