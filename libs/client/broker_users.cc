// SPDX-License-Identifier: Apache-2.0
#include "client/broker.h"
#include "client/broker_calls.h"
#include "protocol/access_bodies.h"

namespace gantry::client {
namespace {

using protocol::Command;
using protocol::RequestCode;

Result<void> done(const Result<Command>& answer) {
  if (!answer) return std::unexpected(answer.error());
  return {};
}

Command with_user(RequestCode code, const protocol::UserInfo& user) {
  Command request = make_request(code, protocol::UserHeader{user.username});
  request.body = user.to_json();
  return request;
}

}  // namespace

Result<void> Broker::create_user(const protocol::UserInfo& user) {
  return done(ask(with_user(RequestCode::kAuthCreateUser, user)));
}

Result<void> Broker::update_user(const protocol::UserInfo& user) {
  return done(ask(with_user(RequestCode::kAuthUpdateUser, user)));
}

Result<void> Broker::set_quota(const protocol::QuotaSpec& quota) {
  protocol::Command request = make_request(RequestCode::kSetQuota, protocol::GetQuotasHeader{});
  request.body = quota.to_json();
  return done(ask(std::move(request)));
}

Result<protocol::QuotaList> Broker::quotas() {
  return ask_body<protocol::QuotaList>(
      make_request(RequestCode::kGetQuotas, protocol::GetQuotasHeader{}));
}

Result<std::string> Broker::throttling_of(std::string_view group) {
  const auto list = ask_body<protocol::QuotaList>(
      make_request(RequestCode::kGetQuotas, protocol::GetQuotasHeader{group}));
  if (!list && list.error().code != ErrorCode::kUnsupported) return std::unexpected(list.error());
  return list && !list->throttled.empty() ? list->throttled.begin()->second : std::string();
}

Result<void> Broker::delete_user(std::string_view name) {
  return done(ask(make_request(RequestCode::kAuthDeleteUser, protocol::UserHeader{name})));
}

Result<std::vector<protocol::UserInfo>> Broker::users() {
  const auto answer =
      GANTRY_TRY(ask(make_request(RequestCode::kAuthListUser, protocol::FilterHeader{})));
  if (answer.body.empty()) return std::vector<protocol::UserInfo>();
  return protocol::users_from_json(answer.body);
}

Result<protocol::UserInfo> Broker::user(std::string_view name) {
  return ask_body<protocol::UserInfo>(
      make_request(RequestCode::kAuthGetUser, protocol::UserHeader{name}));
}

Result<void> Broker::put_rules(const protocol::AclInfo& acl) {
  Command request = make_request(RequestCode::kAuthCreateAcl, protocol::SubjectHeader{acl.subject});
  request.body = acl.to_json();
  return done(ask(std::move(request)));
}

Result<void> Broker::delete_rules(std::string_view subject, std::string_view resource,
                                  bool by_default) {
  return done(ask(make_request(
      RequestCode::kAuthDeleteAcl,
      protocol::DeleteAclHeader{
          .subject = subject, .policy = by_default ? "Default" : "", .resource = resource})));
}

Result<std::vector<protocol::AclInfo>> Broker::rules() {
  const auto answer =
      GANTRY_TRY(ask(make_request(RequestCode::kAuthListAcl, protocol::ListAclHeader{})));
  if (answer.body.empty()) return std::vector<protocol::AclInfo>();
  return protocol::acls_from_json(answer.body);
}

}  // namespace gantry::client
