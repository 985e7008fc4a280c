// SPDX-License-Identifier: Apache-2.0
#include "cli/common/message_file.h"

#include <fmt/core.h>

#include <algorithm>
#include <concepts>
#include <utility>

#include "base/base64.h"
#include "base/unix_time.h"
#include "base/utf8.h"
#include "cli/common/json_output.h"
#include "cli/common/text.h"
#include "json/parse.h"

namespace gantry::cli {
namespace {

// A client can put any bytes into these, but a JSON string holds only UTF-8.
std::vector<std::string*> property_texts(client::OutgoingMessage& message) {
  std::vector<std::string*> texts = {&message.id, &message.tag, &message.sharding_key};
  for (std::string& key : message.keys) texts.push_back(&key);
  for (auto& [name, value] : message.properties) texts.insert(texts.end(), {&name, &value});
  return texts;
}

bool decode_in_place(std::string* text) {
  auto bytes = from_base64(*text);
  if (!bytes) return false;
  *text = *std::move(bytes);
  return true;
}

bool read_line_value(const nlohmann::json& value, std::string& out) {
  if (value.is_string()) out = value.get<std::string>();
  return value.is_string();
}

template <std::integral Number>
bool read_line_value(const nlohmann::json& value, Number& out) {
  if (!value.is_number_integer()) return false;
  out = value.get<Number>();
  return value.is_number_unsigned() ? std::in_range<Number>(value.get<std::uint64_t>())
                                    : std::in_range<Number>(value.get<std::int64_t>());
}

bool read_line_field(const std::string& name, const nlohmann::json& value,
                     client::OutgoingMessage& out) {
  if (name == "topic") return read_line_value(value, out.topic);
  if (name == "broker") return read_line_value(value, out.broker_name);
  if (name == "queue") return read_line_value(value, out.queue_id) && out.queue_id >= 0;
  if (name == "group") return read_line_value(value, out.group.name) && !out.group.name.empty();
  if (name == "retries") return read_line_value(value, out.group.retries) && out.group.retries >= 0;
  if (name == "deadLetter") {
    out.group.is_dead = value == true;
    return value.is_boolean();
  }
  if (name == "id") return read_line_value(value, out.id);
  if (name == "tag") return read_line_value(value, out.tag);
  if (name == "shardingKey") return read_line_value(value, out.sharding_key);
  if (name == "deliverAtMs")
    return read_line_value(value, out.deliver_at_ms) && !is_in_other_unit(out.deliver_at_ms);
  if (name == "flag") return read_line_value(value, out.flag);
  if (name == "sysFlag")
    return read_line_value(value, out.sys_flag) && (out.sys_flag & ~client::kBodySysFlags) == 0;
  if (name == "body") return read_line_value(value, out.body);
  if (name == "bodyBase64") return read_line_value(value, out.body) && decode_in_place(&out.body);
  if (name == "keys") {
    return value.is_array() && std::all_of(value.begin(), value.end(), [&](const auto& key) {
             return read_line_value(key, out.keys.emplace_back());
           });
  }
  if (name == "properties" && value.is_object()) {
    for (const auto& [key, text] : value.items()) {
      if (!read_line_value(text, out.properties.emplace_back(key, "").second)) return false;
    }
    return true;
  }
  return name == "textsBase64" && value.is_boolean();
}

}  // namespace

std::string to_message_line(client::OutgoingMessage message) {
  Json line = {{"topic", message.topic}};
  if (!message.broker_name.empty()) {
    line["broker"] = message.broker_name;
    line["queue"] = message.queue_id;
  }
  if (!message.group.name.empty()) {
    line["group"] = message.group.name;
    line["retries"] = message.group.retries;
    if (message.group.is_dead) line["deadLetter"] = true;
  }
  const auto texts = property_texts(message);
  if (!std::ranges::all_of(texts, [](const std::string* text) { return is_utf8(*text); })) {
    line["textsBase64"] = true;
    for (std::string* const text : texts) *text = to_base64(*text);
  }
  if (!message.id.empty()) line["id"] = message.id;
  if (!message.tag.empty()) line["tag"] = message.tag;
  if (!message.keys.empty()) line["keys"] = message.keys;
  if (!message.sharding_key.empty()) line["shardingKey"] = message.sharding_key;
  for (const auto& [name, value] : message.properties) line["properties"][name] = value;
  if (message.deliver_at_ms != 0) line["deliverAtMs"] = message.deliver_at_ms;
  if (message.flag != 0) line["flag"] = message.flag;
  if (message.sys_flag != 0) line["sysFlag"] = message.sys_flag;
  if (is_utf8(message.body)) {
    line["body"] = std::move(message.body);
  } else {
    line["bodyBase64"] = to_base64(message.body);
  }
  return to_line(line);
}

Result<client::OutgoingMessage> parse_message_line(std::string_view line) {
  const auto invalid = [](std::string why) {
    return make_error(ErrorCode::kInvalidArgument, std::move(why));
  };
  const nlohmann::json object = parse_json(line);
  if (!object.is_object()) return invalid("expected a JSON object");
  client::OutgoingMessage message;
  for (const auto& [name, value] : object.items()) {
    if (!read_line_field(name, value, message))
      return invalid(fmt::format("the field '{}' is unknown or has an invalid value", name));
  }
  if (message.topic.empty()) return invalid("the field 'topic' is required");
  if (object.contains("body") == object.contains("bodyBase64"))
    return invalid("exactly one of 'body' and 'bodyBase64' is required");
  if (message.broker_name.empty() == object.contains("queue"))
    return invalid("'broker' and 'queue' need each other");
  if (message.group.name.empty() && (object.contains("retries") || object.contains("deadLetter")))
    return invalid("'retries' and 'deadLetter' need 'group'");
  if (object.value("textsBase64", false) &&
      !std::ranges::all_of(property_texts(message), decode_in_place))
    return invalid("'textsBase64' is set, but a text is not Base64");
  GANTRY_TRY(client::property_text(message, message.id));
  return message;
}

}  // namespace gantry::cli
