// SPDX-License-Identifier: Apache-2.0
#include "cli/acl/plain_acl_file.h"

#include <fmt/core.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <optional>
#include <utility>

#include "base/ascii.h"
#include "config/yaml_documents.h"

namespace gantry::cli {
namespace {

struct YamlField {
  std::string key;  // as written
  int line = 0;
  YAML::Node value;
};
using YamlFields = std::map<std::string, YamlField, std::less<>>;  // by canonical_key()

int line_of(const YAML::Node& node) { return node.Mark().line + 1; }

// fastjson matches keys without regard to case, '_' and '-'.
std::string canonical_key(std::string_view key) {
  std::string canonical;
  for (const char c : key) {
    if (c != '_' && c != '-') canonical += to_lower_ascii(c);
  }
  return canonical == "isadmin" ? "admin" : canonical;
}

// A mapping's own keys win over those that it merges with "<<". `maps_left` bounds the work that
// aliases can cause.
Result<YamlFields> fields_of(const YAML::Node& map, int& maps_left) {
  if (!map.IsMap()) return plain_acl_error(line_of(map), "expected lines of the form 'key: value'");
  if (--maps_left < 0) return plain_acl_error(line_of(map), "too many mappings are merged");
  YamlFields fields;
  for (const auto& pair : map) {
    const int line = line_of(pair.first);
    if (!pair.first.IsScalar()) return plain_acl_error(line, "a key must be plain text");
    const std::string& key = pair.first.Scalar();
    if (!fields.try_emplace(canonical_key(key), YamlField{key, line, pair.second}).second) {
      return plain_acl_error(line, fmt::format("the key '{}' is given twice", key));
    }
  }
  const auto merge = fields.extract("<<");
  if (!merge) return fields;
  const YAML::Node& sources = merge.mapped().value;
  for (std::size_t i = 0; i < (sources.IsSequence() ? sources.size() : 1); ++i) {
    auto merged = GANTRY_TRY(fields_of(sources.IsSequence() ? sources[i] : sources, maps_left));
    fields.merge(merged);
  }
  return fields;
}

Result<YamlFields> fields_of(const YAML::Node& map) {
  int maps_left = 64;
  return fields_of(map, maps_left);
}

bool is_unquoted(const YAML::Node& scalar) { return scalar.Tag() == "?"; }

// YAML 1.1 has further words for true and false.
std::optional<bool> yaml_bool(std::string_view text) {
  if (equal_ignoring_case(text, "yes") || equal_ignoring_case(text, "on")) return true;
  if (equal_ignoring_case(text, "no") || equal_ignoring_case(text, "off")) return false;
  return parse_bool(text);
}

// Whether YAML reads `text` as a number that Java prints differently: 01234567, 0xC0FFEE,
// 1_000_000, 12e3456.
bool changes_as_number(std::string_view text) {
  const auto has_only = [&](std::size_t from, std::string_view characters) {
    return text.size() > from && text.find_first_not_of(characters, from) == text.npos;
  };
  if (has_only(0, "0123456789")) return text.front() == '0' && has_only(1, "01234567");
  if (text.starts_with("0x")) return has_only(2, "0123456789abcdefABCDEF_");
  if (text.starts_with("0b")) return has_only(2, "01_");
  if (!has_only(0, "0123456789_.+-eE")) return false;
  std::string digits(text.substr(text.starts_with('+') ? 1 : 0));
  std::erase(digits, '_');
  double number = 0;
  const char* const end = digits.data() + digits.size();
  return !digits.empty() && std::from_chars(digits.data(), end, number).ptr == end;
}

Result<void> read(const YamlField& field, PlainAclText& out) {
  if (field.value.IsNull()) return {};
  if (!field.value.IsScalar()) {
    return plain_acl_error(field.line, fmt::format("{} must be a single value", field.key));
  }
  out = {field.value.Scalar(), field.line};
  return {};
}

Result<void> read(const YamlField& field, std::string& out) {
  PlainAclText value;
  GANTRY_TRY(read(field, value));
  if (is_unquoted(field.value) && changes_as_number(value.text)) {
    return plain_acl_error(
        field.line,
        fmt::format("YAML reads this {} as a number; put the key that clients use in quotes",
                    field.key));
  }
  out = std::move(value.text);
  return {};
}

Result<void> read(const YamlField& field, bool& out) {
  if (field.value.IsNull()) return {};
  const std::string& text = field.value.Scalar();
  std::optional<bool> value = is_unquoted(field.value) ? yaml_bool(text) : parse_bool(text);
  if (text == "1" || text == "0") value = text == "1";
  if (!value)
    return plain_acl_error(field.line, fmt::format("{} must be true or false", field.key));
  out = *value;
  return {};
}

Result<void> read(const YamlField& field, std::vector<PlainAclText>& out) {
  if (field.value.IsNull()) return {};
  if (!field.value.IsSequence()) {
    return plain_acl_error(
        field.line, fmt::format("{} must be a list, with lines like '- orders=PUB'", field.key));
  }
  for (const YAML::Node& item : field.value) {
    if (!item.IsScalar()) {
      return plain_acl_error(item.IsNull() ? field.line : line_of(item),
                             fmt::format("each item of {} must be like 'orders=PUB'", field.key));
    }
    out.push_back({item.Scalar(), line_of(item)});
  }
  return {};
}

bool has_content(const YAML::Node& node) { return node.size() > 0 || !node.Scalar().empty(); }

Result<void> read_field(std::string_view key, const YamlField& field, PlainAclAccount& account) {
  if (key == "accesskey") return read(field, account.access_key);
  if (key == "secretkey") return read(field, account.secret_key);
  if (key == "admin") return read(field, account.admin);
  if (key == "defaulttopicperm") return read(field, account.default_topic_perm);
  if (key == "defaultgroupperm") return read(field, account.default_group_perm);
  if (key == "topicperms") return read(field, account.topic_perms);
  if (key == "groupperms") return read(field, account.group_perms);
  if (key == "whiteremoteaddress") {
    account.has_white_list = has_content(field.value);
    return {};
  }
  // A misspelled topicPerms would lose its DENY entries.
  return plain_acl_error(
      field.line,
      "unknown key; an account has accessKey, secretKey, whiteRemoteAddress, admin, "
      "defaultTopicPerm, defaultGroupPerm, topicPerms and groupPerms");
}

Result<PlainAclAccount> read_account(const YAML::Node& node) {
  const auto fields = GANTRY_TRY(fields_of(node));
  PlainAclAccount account;
  account.line = line_of(node);
  for (const auto& [key, field] : fields) GANTRY_TRY(read_field(key, field, account));
  if (account.access_key.empty() || account.secret_key.empty()) {
    return plain_acl_error(account.line, "an account lacks accessKey or secretKey");
  }
  return account;
}

// SnakeYAML also ends a line, and so a comment, at CR, NEL, LS and PS. yaml-cpp does not.
std::string with_line_feeds(std::string_view yaml) {
  if (yaml.contains('\0')) return std::string(yaml);  // UTF-16 without a byte order mark
  constexpr std::array<std::string_view, 5> kBreaks = {"\r\n", "\r", "\xC2\x85", "\xE2\x80\xA8",
                                                       "\xE2\x80\xA9"};
  std::string text;
  while (!yaml.empty()) {
    const auto* const found = std::ranges::find_if(
        kBreaks, [&](std::string_view each) { return yaml.starts_with(each); });
    text += found == kBreaks.end() ? yaml.front() : '\n';
    yaml.remove_prefix(found == kBreaks.end() ? 1 : found->size());
  }
  return text;
}

}  // namespace

std::unexpected<Error> plain_acl_error(int line, std::string_view what) {
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("line {}: {}", std::max(line, 1), what));
}

Result<PlainAclFile> read_plain_acl_file(std::string_view yaml) try {
  constexpr std::size_t kEntriesMax = 1'000'000;  // aliases can repeat a long list
  std::vector<YAML::Node> documents = config::load_yaml_documents(with_line_feeds(yaml));
  while (!documents.empty() && documents.back().IsNull()) documents.pop_back();
  if (documents.empty()) return plain_acl_error(1, "expected a list named 'accounts'");
  if (documents.size() > 1)
    return plain_acl_error(line_of(documents[1]), "expected one YAML document");
  const auto fields = GANTRY_TRY(fields_of(documents.front()));
  const auto accounts = fields.find("accounts");
  if (accounts == fields.end() || accounts->second.key != "accounts" ||
      !accounts->second.value.IsSequence()) {
    return plain_acl_error(accounts == fields.end() ? 1 : accounts->second.line,
                           "expected a list named 'accounts'");
  }
  for (const char* key : {"topicperms", "groupperms"}) {
    if (const auto stray = fields.find(key); stray != fields.end()) {
      return plain_acl_error(stray->second.line,
                             fmt::format("{} belongs to no account; indent it", stray->second.key));
    }
  }
  PlainAclFile file;
  const auto white_list = fields.find("globalwhiteremoteaddresses");
  file.has_white_list = white_list != fields.end() && has_content(white_list->second.value);
  std::size_t entries = 0;
  for (const YAML::Node& node : accounts->second.value) {
    auto account = GANTRY_TRY(read_account(node));
    entries += 1 + account.topic_perms.size() + account.group_perms.size();
    if (entries > kEntriesMax) {
      return plain_acl_error(account.line,
                             fmt::format("the file has more than {} entries", kEntriesMax));
    }
    file.accounts.push_back(std::move(account));
  }
  return file;
} catch (const YAML::Exception& error) {
  return plain_acl_error(error.mark.line + 1, error.msg);
}

}  // namespace gantry::cli
