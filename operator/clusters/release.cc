// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/release.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <cstdlib>
#include <optional>
#include <utility>

#include "base/base64.h"
#include "json/fields.h"
#include "json/parse.h"
#include "kube/pods.h"
#include "protocol/compression.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kReleaseBytesMax = 16UL << 20;

// The value is base64-encoded twice: by Helm, and then by Kubernetes.
std::optional<std::string> unpack_release(const kube::Object& secret) {
  const auto encoded = from_base64(text_at(parse_json(secret.json), "/data/release"));
  const auto packed = encoded ? from_base64(*encoded) : std::nullopt;
  auto text =
      protocol::decompress(protocol::Compression::kZlib, packed.value_or(""), kReleaseBytesMax);
  return text ? std::optional(*std::move(text)) : std::nullopt;
}

// The limits guard against a forged release, whose YAML aliases can form cycles.
Json node_json(const YAML::Node& node, int depth_left, std::size_t& nodes_left) {
  --nodes_left;
  if (depth_left == 0 || node.IsNull()) return nullptr;
  if (node.IsScalar()) {
    const std::string& text = node.Scalar();
    if (node.Tag() != "?") return text;  // it is quoted
    if (text == "true" || text == "false") return text == "true";
    std::int64_t number = 0;
    return YAML::convert<std::int64_t>::decode(node, number) ? Json(number) : Json(text);
  }
  Json json = node.IsMap() ? Json::object() : Json::array();
  for (const auto& item : node) {
    if (nodes_left == 0) break;
    if (node.IsMap()) {
      json[item.first.Scalar()] = node_json(item.second, depth_left - 1, nodes_left);
    } else {
      json.push_back(node_json(item, depth_left - 1, nodes_left));
    }
  }
  return json;
}

std::string node_text(const YAML::Node& root, const std::vector<std::string>& keys) {
  YAML::Node node = root;
  for (const std::string& key : keys) {
    if (!node.IsMap() || !std::as_const(node)[key]) return {};
    node.reset(std::as_const(node)[key]);
  }
  return node.IsScalar() ? node.Scalar() : std::string();
}

std::string plural_of(std::string kind) {
  boost::to_lower(kind);
  return kind.ends_with('y') ? kind.substr(0, kind.size() - 1) + "ies" : kind + "s";
}

Result<void> add_document(std::string_view document, std::vector<ManifestObject>& objects) {
  ManifestObject object{.yaml = std::string(document) + "\n"};
  try {
    const YAML::Node root = YAML::Load(object.yaml);
    if (root.IsNull()) return {};
    const std::string kind = node_text(root, {"kind"});
    object.kind = {node_text(root, {"apiVersion"}), kind, plural_of(kind)};
    object.name = node_text(root, {"metadata", "name"});
    object.component = node_text(root, {"metadata", "labels", "app.kubernetes.io/component"});
  } catch (const YAML::Exception& error) {
    return make_error(ErrorCode::kCorrupt, std::string("the manifest is invalid: ") + error.what());
  }
  // Validate the names, because they become part of URLs.
  std::string group = object.kind.api_version;
  std::ranges::replace(group, '/', '-');
  if (!kube::is_object_name(object.name) || !kube::is_object_name(object.kind.plural) ||
      !kube::is_object_name(group) || group.contains("..")) {
    return make_error(ErrorCode::kCorrupt, "the manifest has an invalid name: " + object.title());
  }
  objects.push_back(std::move(object));
  return {};
}

}  // namespace

std::string yaml_text(const std::string& yaml, const std::vector<std::string>& keys) {
  try {
    return node_text(YAML::Load(yaml), keys);
  } catch (const YAML::Exception&) {
    return {};
  }
}

std::string ManifestObject::text(const std::vector<std::string>& keys) const {
  return yaml_text(yaml, keys);
}

std::optional<std::int64_t> ManifestObject::set_number() const {
  if (kind.kind != "StatefulSet" || component != "broker") return std::nullopt;
  return std::strtoll(name.substr(name.rfind('-') + 1).c_str(), nullptr, 10);
}

Json ManifestObject::json() const {
  constexpr int kDepthMax = 32;
  std::size_t nodes_left = yaml.size() + 1;
  return node_json(YAML::Load(yaml), kDepthMax, nodes_left);  // parse_manifest() has loaded it
}

Result<std::vector<ManifestObject>> parse_manifest(std::string_view manifest) {
  constexpr std::string_view kSeparator = "\n---\n";
  std::vector<ManifestObject> objects;
  if (manifest.starts_with(kSeparator.substr(1))) manifest.remove_prefix(kSeparator.size() - 1);
  while (!manifest.empty()) {
    const std::size_t end = manifest.find(kSeparator);
    std::string_view document = manifest.substr(0, end);
    if (document.ends_with('\n')) document.remove_suffix(1);
    GANTRY_TRY(add_document(document, objects));
    manifest.remove_prefix(end == std::string_view::npos ? manifest.size()
                                                         : end + kSeparator.size());
  }
  return objects;
}

std::string Release::managed_by() const { return text_at(values, "/managedBy"); }

const ManifestObject* Release::find(std::string_view kind, std::string_view component) const {
  const auto found = std::ranges::find_if(objects, [&](const ManifestObject& object) {
    return object.kind.kind == kind && object.component == component;
  });
  return found == objects.end() ? nullptr : &*found;
}

const ManifestObject* Release::counterpart(const ManifestObject& object) const {
  const auto found = std::ranges::find(objects, object.title(), &ManifestObject::title);
  return found == objects.end() ? nullptr : &*found;
}

std::int64_t Release::spanned_sets() const {
  std::int64_t sets = 0;
  for (const ManifestObject& object : objects)
    sets = std::max(sets, object.set_number().value_or(-1) + 1);
  return sets;
}

std::int64_t Release::replicas() const {
  return number_at(values, "/broker/replicas")
      .value_or(number_at(chart, "/values/broker/replicas").value_or(0));
}

Result<Release> parse_release(std::string_view text) {
  Json json = parse_json(text);
  if (!value_at(json, "/chart").is_object())
    return make_error(ErrorCode::kCorrupt, "expected a Helm release as JSON");
  auto objects = GANTRY_TRY(parse_manifest(text_at(json, "/manifest")));
  Release release{.revision = number_at(json, "/version").value_or(0),
                  .status = text_at(json, "/info/status"),
                  .objects = std::move(objects)};
  for (const Json& hook : array_at(json, "/hooks")) {
    if (text_at(hook, "/events/0") != "test")
      GANTRY_TRY(add_document(text_at(hook, "/manifest"), release.hooks));
  }
  release.chart = std::move(json["chart"]);
  if (json["config"].is_object()) release.values = std::move(json["config"]);
  return release;
}

Result<Release> decode_release_secret(const kube::Object& secret) {
  const auto text = unpack_release(secret);
  auto release =
      text ? parse_release(*text) : make_error(ErrorCode::kCorrupt, "it cannot be unpacked");
  if (!release)
    return make_error(ErrorCode::kCorrupt,
                      "Secret " + secret.name + ": " + release.error().message);
  release->secret = secret.name;
  return release;
}

ReleaseReader::ReleaseReader(kube::ApiClient& client, const std::string& name_space)
    : secrets_(client, {.kind = "Secret", .plural = "secrets"}, name_space) {}

Result<Revisions> ReleaseReader::read(const std::string& release, const std::stop_token& stop) {
  const auto listed = secrets_.select("owner=helm,status!=superseded,name=" + release, stop);
  if (!listed) return make_error(ErrorCode::kUnavailable, listed.error().describe());
  auto before = std::exchange(decoded_, {});
  Revisions revisions;
  for (const kube::Object& secret : listed->objects) {
    const std::string key = secret.uid + "/" + secret.version;
    std::shared_ptr<const Release> revision = before[key];
    if (!revision) {
      auto decoded = GANTRY_TRY(decode_release_secret(secret));
      revision = std::make_shared<const Release>(std::move(decoded));
    }
    decoded_[key] = revision;
    const auto keep_newer = [&](std::shared_ptr<const Release>& kept) {
      if (!kept || kept->revision < revision->revision) kept = revision;
    };
    keep_newer(revisions.latest);
    if (revision->status == "deployed") keep_newer(revisions.deployed);
    if (revision->status == "failed") revisions.failed.push_back(revision);
  }
  return revisions;
}

Result<void> ReleaseReader::mark_failed(const Release& revision, const std::stop_token& stop) {
  auto secret = secrets_.get(revision.secret, stop);
  if (!secret) return make_error(ErrorCode::kUnavailable, secret.error().describe());
  Json release = parse_json(unpack_release(*secret).value_or(""));
  if (text_at(release, "/info/status") != revision.status)
    return make_error(ErrorCode::kUnavailable, "Secret " + revision.secret + " has changed");
  release["info"]["status"] = "failed";
  release["info"]["description"] = "Interrupted";
  const Json patch{
      {"metadata", {{"resourceVersion", secret->version}, {"labels", {{"status", "failed"}}}}},
      {"data",
       {{"release",
         to_base64(to_base64(protocol::deflated(release.dump(), protocol::Deflate::kGzip)))}}}};
  secret = secrets_.merge(revision.secret, patch.dump(), stop);
  if (!secret) return make_error(ErrorCode::kUnavailable, secret.error().describe());
  return {};
}

Result<void> ReleaseReader::forget(const Release& revision, const std::stop_token& stop) {
  const auto removed = secrets_.remove(revision.secret, stop);
  if (removed || removed.error().is_status(kube::kHttpNotFound)) return {};
  return make_error(ErrorCode::kUnavailable, removed.error().describe());
}

}  // namespace gantry::ops
