// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/client/member_subscriptions.h"

#include <utility>

#include "broker/common/recent_table.h"
#include "memory/estimates.h"
#include "memory/memory_budget.h"
#include "protocol/group_topics.h"

namespace gantry::broker {
namespace {

MemberSubscriptions::Key variant_key(MemberSubscriptions::List subscriptions) {
  std::uint64_t sum = 0;
  for (const protocol::SubscriptionData& one : subscriptions) {
    if (protocol::is_retry_topic(one.topic)) continue;
    // Mixing twice keeps the sum from being the same when two topics swap their filters.
    sum += hashed_key(one.topic, filter_key(one.expression_type, one.sub_string), 0);
  }
  return sum | 1U;
}

std::size_t variant_bytes(MemberSubscriptions::List subscriptions) {
  std::size_t bytes = memory::kNodeBytes + sizeof(MemberSubscriptions::Variant);
  for (const protocol::SubscriptionData& one : subscriptions) {
    if (protocol::is_retry_topic(one.topic)) continue;
    bytes += memory::key_bytes(one.topic) + sizeof(protocol::TopicFilter) +
             memory::text_bytes(one.expression_type) + memory::text_bytes(one.sub_string);
  }
  return bytes;
}

}  // namespace

std::uint64_t filter_key(std::string_view type, std::string_view expression) {
  std::uint64_t key = 0;
  if (type.empty() || type == protocol::kExpressionTypeTag) {
    if (expression == protocol::kSubscribeAll) return 1;
    for (const std::int32_t code : protocol::tag_codes(expression)) key = hashed_key(key, code, 1);
    return key | 1U;
  }
  std::string text;
  bool is_quoted = false;
  for (const char c : expression) {
    if (c == '\'') is_quoted = !is_quoted;
    if (is_quoted || static_cast<unsigned char>(c) > ' ') text.push_back(c);
  }
  return hashed_key(type, text) | 1U;
}

MemberSubscriptions::Key MemberSubscriptions::set(Key held, List subscriptions,
                                                  std::string_view client_id, std::int64_t now_ms) {
  const Key key = variant_key(subscriptions);
  if (key == held) return key;
  leave(held, client_id, now_ms);
  Variant& variant = variants_[key];
  if (variant.members++ > 0) return key;
  for (const protocol::SubscriptionData& one : subscriptions) {
    if (!protocol::is_retry_topic(one.topic))
      variant.filters[one.topic] = {one.expression_type, one.sub_string};
  }
  bytes_ += variant.bytes = variant_bytes(subscriptions);
  if (variants_.size() == 2) since_ms_ = now_ms;
  return key;
}

void MemberSubscriptions::leave(Key held, std::string_view client_id, std::int64_t now_ms) {
  const auto found = variants_.find(held);
  if (found == variants_.end() || --found->second.members > 0) return;
  if (differ()) {
    if (former_) bytes_ -= former_->variant.bytes + memory::text_bytes(former_->client_id);
    former_ = Former{std::move(found->second), std::string(client_id), since_ms_, now_ms};
    bytes_ += memory::text_bytes(client_id);
  } else {
    bytes_ -= found->second.bytes;
  }
  variants_.erase(found);
}

std::size_t MemberSubscriptions::growth_by(Key held, List subscriptions) const {
  if (variants_.contains(variant_key(subscriptions))) return 0;
  const auto own = variants_.find(held);
  const bool is_alone = own != variants_.end() && own->second.members == 1 && !differ();
  return memory::growth(is_alone ? own->second.bytes : 0, variant_bytes(subscriptions));
}

}  // namespace gantry::broker
