// SPDX-License-Identifier: Apache-2.0
// Access control: the first byte chooses what the rest is. Rules that are taken stay the same when
// they are told and given again, and what nobody signed has no valid signature.
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "access/acl_info.h"
#include "access/signature.h"
#include "cli/acl/plain_acl.h"
#include "cli/acl/stored_acl.h"
#include "protocol/access_bodies.h"
#include "protocol/command.h"

namespace {

using namespace gantry;  // NOLINT: a fuzzer of several libraries

void expect(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "%s\n", what);
  std::abort();
}

void check_user(std::string_view json) {
  const auto user = protocol::UserInfo::from_json(json);
  if (user) expect(protocol::UserInfo::from_json(user->to_json()) == *user, "a user changes");
}

protocol::AclInfo told(const std::vector<access::Rule>& rules) {
  access::User user;
  user.name = "u";
  user.rules = rules;
  return access::info_of(user);
}

void check_rules(const protocol::AclInfo& info) {
  const auto rules = access::rules_of(info);
  if (!rules) return;
  const auto again = access::rules_of(told(*rules));
  expect(again.has_value(), "rules that were taken are refused");
  expect(told(*again) == told(*rules), "rules change");
  for (const access::Rule& rule : *rules) {
    const std::string_view name = rule.resource.name;
    access::decide(*rules, {rule.resource.kind, name, rule.actions}, "10.0.0.1");
  }
}

void check_acl(std::string_view json) {
  if (const auto info = protocol::AclInfo::from_json(json)) check_rules(*info);
}

void check_old_acl(std::string_view yaml) {
  const auto acl = cli::parse_plain_acl(yaml);
  if (!acl) return;
  for (const cli::ImportedUsers::Account& account : acl->accounts) check_rules(account.acl);
}

// A user and its rules, one per line.
void check_stored_acl(std::string_view values) {
  const std::string user(values.substr(0, values.find('\n'))), rules(values.substr(user.size()));
  const auto acl = cli::parse_stored_acl({&user, 1}, {&rules, 1});
  if (acl) check_rules(acl->accounts.front().acl);
}

void check_signature(std::string_view frame) {
  std::string bytes(frame);
  protocol::CommandView request;
  if (!protocol::decode(bytes, request)) return;
  expect(!access::is_signed_with(request, "a password"), "a signature is guessed");
}

// The headers x-mq-date-time and authorization of a gRPC call, one per line.
void check_call_signature(std::string_view headers) {
  const std::string_view date = headers.substr(0, headers.find('\n'));
  const auto signature = access::CallSignature::parse(headers.substr(date.size()));
  expect(!signature.is_made_with("a password", date), "the signature of a call is guessed");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0]) {
    case 'u':
      check_user(rest);
      break;
    case 'r':
      check_acl(rest);
      break;
    case 'y':
      check_old_acl(rest);
      break;
    case 'd':
      check_stored_acl(rest);
      break;
    case 'g':
      check_call_signature(rest);
      break;
    default:
      check_signature(rest);
  }
  return 0;
}
