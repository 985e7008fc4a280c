// SPDX-License-Identifier: Apache-2.0
// A revision of a Helm release, read from Helm's Secret without running Helm.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kube/objects.h"

namespace gantry::ops {

struct ManifestObject {
  kube::ObjectKind kind{};
  std::string name{};
  std::string component{};  // its label app.kubernetes.io/component
  std::string yaml{};

  std::string title() const { return kind.kind + " " + name; }
  // A text in it, by the keys that lead there. Empty if there is none.
  std::string text(const std::vector<std::string>& keys) const;
  nlohmann::json json() const;
};

// A text in a YAML document. Empty if there is none, or the document is invalid.
std::string yaml_text(const std::string& yaml, const std::vector<std::string>& keys);
Result<std::vector<ManifestObject>> parse_manifest(std::string_view manifest);

struct Release {
  std::string secret{};
  std::int64_t revision = 0;
  std::string status{};                              // deployed, failed, pending-upgrade, …
  nlohmann::json values = nlohmann::json::object();  // those that were given
  nlohmann::json chart = nlohmann::json::object();
  std::vector<ManifestObject> objects{};
  std::vector<ManifestObject> hooks{};  // of installations and upgrades

  std::string managed_by() const;  // the name of its GantryCluster; empty: it has none
  bool is_pending() const { return status.starts_with("pending-") || status == "uninstalling"; }
  // The first of that kind and component. Null if there is none.
  const ManifestObject* find(std::string_view kind, std::string_view component) const;
  const ManifestObject* counterpart(const ManifestObject& object) const;  // null: there is none
  std::int64_t count_sets() const;  // including those that are being drained
  std::int64_t replicas() const;    // of each set
};

// Of the JSON that Helm stores, and prints with `-o json`.
Result<Release> parse_release(std::string_view json);
Result<Release> decode_release_secret(const kube::Object& secret);

struct Revisions {
  std::shared_ptr<const Release> latest{};               // null: there is no such release
  std::shared_ptr<const Release> deployed{};             // the last revision that succeeded, if any
  std::vector<std::shared_ptr<const Release>> failed{};  // whose leftovers may still exist
};

// Same thread as its client, which outlives it.
class ReleaseReader {
 public:
  ReleaseReader(kube::ApiClient& client, const std::string& name_space);

  Result<Revisions> read(const std::string& release, const std::stop_token& stop);
  // Helm refuses to run while a revision is pending. Its record says what it may have created.
  Result<void> mark_failed(const Release& revision, const std::stop_token& stop);
  // Deletes the record of a revision.
  Result<void> forget(const Release& revision, const std::stop_token& stop);

 private:
  kube::Objects secrets_;
  std::map<std::string, std::shared_ptr<const Release>> decoded_;  // by uid and version
};

}  // namespace gantry::ops
