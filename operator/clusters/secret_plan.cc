// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/secret_plan.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/text_file.h"
#include "json/fields.h"
#include "tls/authority.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

constexpr const char *kCertificateKey = "tls.crt", *kPrivateKey = "tls.key", *kTrustKey = "ca.crt";
constexpr std::size_t kTokenBytesMin = 16;  // the same limit as in the servers

// `command` is that of a hook: gantry-sidecar make-secret or make-certificates.
void add_generated(const Json& command, NeededSecrets& needed) {
  std::vector<std::string> random;
  std::set<std::string> keys;
  const bool makes_certificates = text_at(command, "/1") == "make-certificates";
  if (!makes_certificates && text_at(command, "/1") != "make-secret") return;
  for (std::size_t i = 2; i < command.size(); ++i) {
    const std::string option = text_at(command[i - 1], ""), word = text_at(command[i], "");
    const std::string name = word.substr(0, word.find('='));
    if (option == "--name") random.push_back(name);
    if (option == "--key") keys.insert(name);
    if (option == "--authority")
      needed[name] = {SecretOrigin::kAuthority, {kCertificateKey, kPrivateKey}};
    if (makes_certificates && word.contains('=')) needed[name] = {SecretOrigin::kCertificate};
  }
  if (keys.empty()) keys = {"secret"};
  for (const std::string& name : random) {
    needed[name] = {
        name.ends_with("-console") ? SecretOrigin::kConsoleToken : SecretOrigin::kCredentials,
        keys};
  }
}

void add_mounted(const Json& pod, NeededSecrets& needed) {
  const auto is_required = [](const Json& source) {
    return source.is_object() && flag_at(source, "/optional") != true;
  };
  for (const Json& volume : array_at(pod, "/volumes")) {
    const Json& source = value_at(volume, "/secret");
    if (!is_required(source)) continue;
    NeededSecret& secret = needed[text_at(source, "/secretName")];
    for (const Json& item : array_at(source, "/items")) secret.keys.insert(text_at(item, "/key"));
  }
  for (const Json& container : array_at(pod, "/containers")) {
    for (const Json& variable : array_at(container, "/env")) {
      const Json& source = value_at(variable, "/valueFrom/secretKeyRef");
      if (is_required(source))
        needed[text_at(source, "/name")].keys.insert(text_at(source, "/key"));
    }
    for (const Json& variables : array_at(container, "/envFrom")) {
      const Json& source = value_at(variables, "/secretRef");
      if (is_required(source)) needed.try_emplace(text_at(source, "/name"));
    }
  }
}

template <class Map>
typename Map::mapped_type value_or_empty(const Map& map, const std::string& key) {
  const auto found = map.find(key);
  return found == map.end() ? typename Map::mapped_type() : found->second;
}

tls::KeyPair pair_in(const SecretValues& values) {
  return {value_or_empty(values, kCertificateKey), value_or_empty(values, kPrivateKey)};
}

bool is_blank(const std::string& text) {
  return text.find_first_not_of(" \t\r\n") == std::string::npos;
}

// Returns why a server would not start with these values, or an empty string.
std::string defect_of(const NeededSecret& secret, const SecretValues& values) {
  for (const std::string& key : secret.keys) {
    const std::string value = value_or_empty(values, key);
    if (is_blank(value)) return "lacks the key " + key;
    const auto is_short = [](const std::string& line) { return line.size() < kTokenBytesMin; };
    if ((key == "secret" || key == "http-token") &&
        std::ranges::any_of(split_lines(value), is_short))
      return fmt::format("needs at least {} characters on each line of {}", kTokenBytesMin, key);
  }
  if (secret.origin == SecretOrigin::kAuthority && !tls::is_key_pair(pair_in(values)))
    return "does not have a CA certificate and its key";
  return {};
}

void plan_irreplaceable(const std::string& name, const NeededSecret& secret,
                        const SecretsByName& live, const SecretValues& copy, SecretPlan& plan) {
  SecretValues values, restored;
  const SecretValues found = value_or_empty(live, name);
  for (const std::string& key : secret.keys) {
    values[key] = value_or_empty(found, key);
    if (is_blank(values[key]) && copy.contains(key)) values[key] = restored[key] = copy.at(key);
  }
  const std::string defect = defect_of(secret, values);
  if (defect.empty()) {
    plan.copy[name] = values;
    if (!restored.empty()) plan.restore[name] = restored;
    return;
  }
  if (!copy.empty()) plan.copy[name] = copy;
  plan.unusable[name] =
      live.contains(name)
          ? fmt::format("Secret {} {}: correct it{}", name, defect,
                        copy.empty() ? "" : ", or delete it to get its last good values back")
          : fmt::format(
                "Secret {} was deleted, and there is no copy: create it again with the "
                "keys {}",
                name, fmt::join(secret.keys, ", "));
}

// The hook repairs broken certificates and those of its own CA, but not those of other CAs.
void plan_certificates(const NeededSecrets& needed, const SecretsByName& live, SecretPlan& plan) {
  tls::KeyPair authority;
  std::map<std::string, std::string> bundles;  // trusted CA bundle -> a Secret that holds it
  for (const auto& [name, secret] : needed) {
    if (secret.origin == SecretOrigin::kAuthority)
      authority = pair_in(value_or_empty(plan.copy, name));
    if (secret.origin == SecretOrigin::kCertificate && secret.keys.contains(kTrustKey))
      bundles.emplace(value_or_empty(value_or_empty(live, name), kTrustKey), name);
  }
  std::map<std::string, std::string> untrusted;
  for (const auto& [name, secret] : needed) {
    if (secret.origin != SecretOrigin::kCertificate) continue;
    const SecretValues values = value_or_empty(live, name);
    const tls::KeyPair pair = pair_in(values);
    const auto info = tls::inspect(pair.certificate, authority);
    const bool is_own = info && info->signed_by_authority;
    if (!tls::is_key_pair(pair) ||
        (is_own && !tls::verify(pair.certificate, value_or_empty(values, kTrustKey)))) {
      plan.for_hooks[name] = fmt::format(
          "Secret {} {}", name, live.contains(name) ? "has no valid certificate" : "was deleted");
    }
    if (name.ends_with("-http-tls")) continue;  // no pod of the release verifies it
    for (const auto& [bundle, holder] : bundles) {
      if (const auto valid = tls::verify(pair.certificate, bundle); !valid) {
        untrusted[name] = fmt::format(
            "the certificate in Secret {} does not fit ca.crt of Secret {} ({}): correct them, or "
            "delete the changed one to have it issued again",
            name, holder, valid.error().message);
      }
    }
  }
  if (plan.for_hooks.empty()) plan.unusable.merge(untrusted);
}

}  // namespace

NeededSecrets needed_secrets(const Release& release) {
  NeededSecrets needed;
  for (const ManifestObject& hook : release.hooks) {
    if (hook.kind.kind != "Job") continue;
    const Json job = hook.json();
    add_generated(array_at(job, "/spec/template/spec/containers/0/command"), needed);
  }
  for (const ManifestObject& object : release.objects) {
    if (object.kind.api_version != "apps/v1") continue;
    const Json workload = object.json();
    add_mounted(value_at(workload, "/spec/template/spec"), needed);
  }
  return needed;
}

SecretPlan plan_secrets(const NeededSecrets& needed, const SecretsByName& live,
                        const SecretsByName& copy) {
  SecretPlan plan;
  for (const auto& [name, secret] : needed) {
    const bool exists = live.contains(name);
    if (secret.origin == SecretOrigin::kUser) {
      if (!exists) plan.absent[name] = "Secret " + name + " is missing, so pods cannot start";
      for (const std::string& key : secret.keys) {
        if (exists && !live.at(name).contains(key))
          plan.absent[name] = fmt::format("Secret {} lacks the key {}", name, key);
      }
    } else if (secret.origin == SecretOrigin::kConsoleToken) {
      const std::string defect = defect_of(secret, value_or_empty(live, name));
      if (!exists) plan.for_hooks[name] = "Secret " + name + " was deleted";
      if (exists && !defect.empty())
        plan.unusable[name] = fmt::format("Secret {} {}: correct or delete it", name, defect);
    } else if (secret.origin != SecretOrigin::kCertificate) {
      plan_irreplaceable(name, secret, live, value_or_empty(copy, name), plan);
    }
  }
  plan_certificates(needed, live, plan);
  return plan;
}

}  // namespace gantry::ops
