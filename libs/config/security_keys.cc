// SPDX-License-Identifier: Apache-2.0
#include "config/security_keys.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "base/ascii.h"
#include "config/broker_options.h"
#include "config/namesrv_options.h"

namespace gantry::config {
namespace {

std::string_view stripped_value(const Entry& entry) {
  return std::string_view(entry.value).substr(0, entry.value.find_last_not_of(" \t") + 1);
}

bool is_switched_off(const Entry& entry) {
  return stripped_value(entry).empty() || parse_bool(stripped_value(entry)) == false;
}

// One of RocketMQ's own classes, whose behaviour Gantry has built in.
bool is_built_in_class(std::string_view name) {
  constexpr auto kKinds = std::to_array<std::string_view>(
      {"DefaultAuth", "LocalAuth", "ProxyAuth", "StatefulAuth", "StatelessAuth"});
  const std::string_view simple = name.substr(name.rfind('.') + 1);
  return name.starts_with("org.apache.rocketmq.") &&
         std::ranges::any_of(kKinds, [&](std::string_view one) { return simple.starts_with(one); });
}

}  // namespace

bool is_security_key(std::string_view key) {
  constexpr auto kPrefixes = std::to_array<std::string_view>(
      {"aclEnable", "anonymousAllowed", "authenticationEnabled", "authenticationWhitelist",
       "authorizationEnabled", "authorizationWhitelist", "bindAddress", "configBlackList",
       "grpcAdminServerAuthEnable", "httpAddress", "httpTokenFile", "initAuthenticationUser",
       "innerClientAuthenticationCredentials", "raftSecretFile", "raftTls",
       "statefulAuthenticationCacheExpiredSecond", "tls", "unsignedBrokerHosts"});
  return std::ranges::any_of(kPrefixes, [&](std::string_view one) { return key.starts_with(one); });
}

bool mentions_security(std::string_view key) {
  // "enableACL", "ENABLE_ACL" and "enable.acl" all become " enable acl ".
  std::string words = " ";
  unsigned char before = ' ';
  for (const char c : key) {
    const auto byte = static_cast<unsigned char>(c);
    if (std::isupper(byte) != 0 && std::islower(before) != 0) words += ' ';
    words += std::isalpha(byte) != 0 ? to_lower_ascii(c) : ' ';
    before = byte;
  }
  words += ' ';
  constexpr auto kWords =
      std::to_array<std::string_view>({" acl", "acl ", " tls", "tls ", " ssl", "ssl ", "auth ",
                                       "authenticat", "authoriz", "authoris", " white"});
  return is_security_key(key) ||
         std::ranges::any_of(kWords, [&](std::string_view word) { return words.contains(word); });
}

bool is_unknown_security_setting(const Entry& entry) {
  // In "export KEY=VALUE", a properties file takes the first word for the key. Other formats begin
  // a comment with // or ;, so such a line is meant to have no effect.
  const bool is_comment = entry.key.starts_with("//") || entry.key.starts_with(';');
  const std::string_view value = entry.value;
  if (!is_comment && value.contains('=') && is_security_key(value.substr(0, value.find('='))))
    return true;
  // One file may serve both servers, and the other one follows its own keys.
  const auto has_key = [&](const auto& option) { return option.spec.key == entry.key; };
  return mentions_security(entry.key) && !is_switched_off(entry) &&
         std::ranges::none_of(broker_bindings(), has_key) &&
         std::ranges::none_of(namesrv_bindings(), has_key);
}

bool switches_protection_on(const Entry& later) {
  constexpr auto kSwitches = std::to_array<std::string_view>(
      {"aclEnable", "authenticationEnabled", "authorizationEnabled", "tlsEnable"});
  const auto value = parse_bool(stripped_value(later));
  return later.key == "anonymousAllowed"
             ? value == false
             : value == true && std::ranges::contains(kSwitches, later.key);
}

std::optional<Entry> equivalent_setting(const Entry& entry) {
  if (is_switched_off(entry)) return std::nullopt;
  if (entry.key == "useTLS") return Entry{"tlsEnable", entry.value, entry.line};
  // A NameServer has no rules: it accepts changes from its two users only.
  if (entry.key == "aclEnable" || entry.key == "authorizationEnabled") {
    return Entry{"authenticationEnabled", entry.value, entry.line};
  }
  if (entry.key == "authenticationStrategy" && entry.value.contains(".Stateless")) {
    return Entry{"statefulAuthenticationCacheExpiredSecond", "0", entry.line};
  }
  return std::nullopt;
}

std::optional<std::string> security_refusal(const Entry& entry) {
  if (is_switched_off(entry)) return std::nullopt;
  if (entry.key == "migrateAuthFromV1Enabled") {
    return "plain_acl.yml is not read; remove the key, and run `gantry acl import`";
  }
  const bool names_class = entry.key.starts_with("auth") &&
                           (entry.key.ends_with("Provider") || entry.key.ends_with("Strategy"));
  if (!names_class || is_built_in_class(stripped_value(entry))) return std::nullopt;
  return "Java classes are not loaded; remove the key to use Gantry's own users and rules";
}

}  // namespace gantry::config
