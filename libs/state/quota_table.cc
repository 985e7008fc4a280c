// SPDX-License-Identifier: Apache-2.0
// QuotaTable, and the parts of StateMachine that change it.
#include "state/quota_table.h"

#include <algorithm>

#include "state.pb.h"
#include "state/proto_codec.h"
#include "state/state_machine.h"

namespace gantry::state {
namespace {

Result<protocol::QuotaKind> stored_quota_kind(std::uint32_t number) {
  if (number < protocol::kQuotaKindNames.size()) return static_cast<protocol::QuotaKind>(number);
  return make_error(ErrorCode::kCorrupt, "a quota is of an unknown kind");
}

}  // namespace

const protocol::Quota* QuotaTable::match(protocol::QuotaKind kind, std::string_view name) const {
  const OfKind& table = of(kind);
  if (const auto exact = table.quotas.find(name); exact != table.quotas.end())
    return &exact->second;
  for (const std::size_t length : table.prefix_lengths) {
    const auto pattern = table.patterns.find(name.substr(0, length));
    if (pattern != table.patterns.end()) return &table.quotas.at(pattern->second);
  }
  return nullptr;
}

void QuotaTable::put(protocol::Quota quota) {
  OfKind& table = of(quota.kind);
  const std::string name = quota.name;
  const bool is_pattern = quota.is_pattern(), stays = quota.has_limits();
  size_ -= table.quotas.erase(name);
  if (stays) {
    table.quotas.emplace(name, std::move(quota));
    ++size_;
  }
  if (!is_pattern) return;
  const std::string prefix = name.substr(0, name.size() - 1);
  table.patterns.erase(prefix);
  if (stays) table.patterns.emplace(prefix, name);
  table.prefix_lengths.clear();
  for (const auto& pattern : table.patterns) table.prefix_lengths.insert(pattern.first.size());
}

void QuotaTable::set_creator(protocol::QuotaKind kind, const std::string& name,
                             const std::string& user) {
  Creators& creators = of(kind).creators;
  if (creators.users.emplace(name, user).second) ++creators.counts[user];
}

void QuotaTable::erase_creator(protocol::QuotaKind kind, std::string_view name) {
  Creators& creators = of(kind).creators;
  const auto found = creators.users.find(name);
  if (found == creators.users.end()) return;
  if (--creators.counts.at(found->second) == 0) creators.counts.erase(found->second);
  creators.users.erase(found);
}

void QuotaTable::clear_creators() {
  for (OfKind& table : kinds_) table.creators = {};
}

void to_proto(const protocol::Quota& in, proto::Quota& out) {
  out.set_kind(std::to_underlying(in.kind));
  out.set_name(in.name);
  for (const std::int64_t limit : in.limits) out.add_limits(limit);
}

Result<void> StateMachine::put_quota(const proto::Quota& in) {
  const auto kind = GANTRY_TRY(stored_quota_kind(in.kind()));
  protocol::Quota quota{kind, in.name()};
  if (in.name().empty() || in.limits_size() > std::ssize(quota.limits) ||
      std::ranges::any_of(in.limits(), [](std::int64_t limit) { return limit < 0; })) {
    return make_error(ErrorCode::kCorrupt, "a quota has no name, or impossible limits");
  }
  std::ranges::copy(in.limits(), quota.limits.begin());
  quotas_.put(std::move(quota));
  return {};
}

Result<void> StateMachine::set_creators(const proto::Creator& in) {
  const auto kind = GANTRY_TRY(stored_quota_kind(in.kind()));
  for (const std::string& name : in.names()) {
    const bool exists = kind == protocol::QuotaKind::kTopic ? topics_.find(name) != nullptr
                                                            : groups_.find(name) != nullptr;
    if (exists && !in.user().empty()) quotas_.set_creator(kind, name, in.user());
  }
  return {};
}

}  // namespace gantry::state
