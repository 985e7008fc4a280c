// SPDX-License-Identifier: Apache-2.0
// Which messages a subscription wants: by the hash of the tag, which the queue entry has, or by an
// SQL92 expression over the properties, which only the record has. Clients check the tag's text
// themselves.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/messaging/read/filter_budget.h"
#include "filter/sql_expression.h"
#include "protocol/properties.h"
#include "protocol/record.h"
#include "protocol/subscription_data.h"
#include "protocol/tags.h"
#include "tier/segment_format.h"

namespace gantry::broker {

class MessageFilter {
 public:
  MessageFilter() = default;  // everything
  explicit MessageFilter(const protocol::SubscriptionData& data) : all_(data.subscribes_all()) {
    if (!all_) codes_.assign(data.code_set.begin(), data.code_set.end());  // ascending
  }
  explicit MessageFilter(std::vector<std::int32_t> ascending_codes)
      : all_(false), codes_(std::move(ascending_codes)) {}
  explicit MessageFilter(filter::SqlExpression expression)
      : sql_(std::make_shared<const filter::SqlExpression>(std::move(expression))) {}

  bool matches(std::int64_t tags_code) const {
    return all_ || std::ranges::binary_search(codes_, static_cast<std::int32_t>(tags_code));
  }
  bool needs_properties() const { return sql_ != nullptr; }
  // The tier::tag_bit() of every tag that may match.
  std::int64_t tag_bits() const {
    std::int64_t bits = all_ ? -1 : 0;
    for (const std::int32_t code : codes_) bits |= tier::tag_bit(code);
    return bits;
  }
  bool matches_record(const protocol::RecordView& record, FilterBudget& budget) const {
    if (all_) return matches_properties(record.properties, budget);
    const auto tags = protocol::find_property(record.properties, protocol::property::kTags);
    return matches(protocol::tags_code(tags.value_or("")));
  }
  bool matches_properties(std::string_view properties, FilterBudget& budget) const {
    if (sql_ == nullptr) return true;
    budget.spend_ns(sql_->cost_ns(properties));
    return sql_->matches(properties);
  }
  std::size_t memory() const {
    return codes_.capacity() * sizeof(std::int32_t) + (sql_ == nullptr ? 0 : sql_->memory());
  }

 private:
  bool all_ = true;
  std::vector<std::int32_t> codes_;
  std::shared_ptr<const filter::SqlExpression> sql_;  // null: there is none
};

}  // namespace gantry::broker
