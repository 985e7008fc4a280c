// SPDX-License-Identifier: Apache-2.0
#include "protocol/subscription_data.h"

#include <algorithm>

#include "base/ascii.h"
#include "protocol/body_fields.h"

namespace gantry::protocol {
namespace {

template <class Take>
void for_each_tag(std::string_view text, Take take) {
  constexpr std::string_view kSeparator = "||";
  for (bool more = true; more;) {
    const std::size_t at = text.find(kSeparator);
    more = at != std::string_view::npos;
    const std::string_view tag = java_trim(text.substr(0, at));
    if (!tag.empty()) take(tag);
    if (more) text.remove_prefix(at + kSeparator.size());
  }
}

}  // namespace

std::string SubscriptionData::to_json() const { return encode_body(*this); }

Result<SubscriptionData> SubscriptionData::from_json(std::string_view body) {
  return decode_body<SubscriptionData>("SubscriptionData", body);
}

std::vector<std::int32_t> tag_codes(std::string_view text) {
  std::vector<std::int32_t> codes;
  for_each_tag(text, [&](std::string_view tag) { codes.push_back(java_hash(tag)); });
  std::ranges::sort(codes);
  codes.erase(std::ranges::unique(codes).begin(), codes.end());
  codes.shrink_to_fit();
  return codes;
}

Result<SubscriptionData> build_subscription(std::string_view topic, std::string_view text,
                                            std::string_view expression_type) {
  SubscriptionData data;
  data.topic = topic;
  if (!expression_type.empty() && expression_type != kExpressionTypeTag) {
    if (text.empty()) {
      return make_error(ErrorCode::kInvalidArgument, "the expression of topic " +
                                                         std::string(topic) + " is empty, type " +
                                                         std::string(expression_type));
    }
    data.expression_type = expression_type;
    data.sub_string = text;
    return data;
  }
  if (text.empty() || text == kSubscribeAll) {
    data.sub_string = kSubscribeAll;
    return data;
  }
  data.sub_string = text;
  for_each_tag(text, [&](std::string_view tag) {
    data.tags_set.emplace(tag);
    data.code_set.insert(java_hash(tag));
  });
  if (data.tags_set.empty()) {
    return make_error(ErrorCode::kInvalidArgument, "the subscription of topic " +
                                                       std::string(topic) + " has no tag: \"" +
                                                       std::string(text) + "\"");
  }
  return data;
}

}  // namespace gantry::protocol
