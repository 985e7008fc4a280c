// SPDX-License-Identifier: Apache-2.0
#include "protocol/quota.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/body_codec.h"

namespace gantry::protocol {
namespace {

std::unexpected<Error> bad_quota(std::string why) {
  return make_error(ErrorCode::kInvalidArgument, std::move(why));
}

Result<void> check_quota_name(std::string_view name) {
  constexpr std::size_t kNameBytesMax = 255;
  const bool has_control =
      std::ranges::any_of(name, [](unsigned char c) { return c < ' ' || c == 0x7F; });
  if (!name.empty() && name.size() <= kNameBytesMax && !has_control &&
      name.find('*') >= name.size() - 1)
    return {};
  return bad_quota(
      fmt::format("a quota needs a name of 1 to {} bytes without control characters, a prefix with "
                  "a final '*', or '*'",
                  kNameBytesMax));
}

bool limit_applies(const QuotaLimitInfo& info, const Quota& quota) {
  const bool counts_names = info.name == "topics" || info.name == "groups";
  return info.applies_to[std::to_underlying(quota.kind)] &&
         (!counts_names || quota.kind == QuotaKind::kUser || quota.is_pattern());
}

std::string limit_names_for(const Quota& quota) {
  std::string names;
  for (const QuotaLimitInfo& info : kQuotaLimits) {
    if (limit_applies(info, quota)) names.append(names.empty() ? "" : ", ").append(info.name);
  }
  return names;
}

}  // namespace

template <class F, Is<QuotaSpec> T>
void describe(F& f, T& t) {
  f("kind", t.kind);
  f("limits", t.limits);
  f("name", t.name);
}

std::span<const std::string_view> enum_names(QuotaKind) { return kQuotaKindNames; }

std::span<const std::string_view> enum_names(QuotaLimit) {
  static constexpr auto kNames = [] {
    std::array<std::string_view, kQuotaLimits.size()> names;
    std::ranges::transform(kQuotaLimits, names.begin(), &QuotaLimitInfo::name);
    return names;
  }();
  return kNames;
}

template <class F, Is<ReachedLimit> T>
void describe(F& f, T& t) {
  f("kind", t.kind);
  f("limit", t.limit);
  f("name", t.name);
  f("quotaName", t.quota_name);
  f("rejects", t.rejects);
  f("value", t.value);
}

template <class F, Is<QuotaList> T>
void describe(F& f, T& t) {
  f("quotas", t.quotas);
  f("reached", t.reached);
  f("throttled", t.throttled);
}

std::string QuotaSpec::to_json() const { return encode_body(*this); }

Result<QuotaSpec> QuotaSpec::from_json(std::string_view body) {
  return decode_body<QuotaSpec>("Quota", body);
}

std::string QuotaList::to_json() const { return encode_body(*this); }

Result<QuotaList> QuotaList::from_json(std::string_view body) {
  return decode_body<QuotaList>("QuotaList", body);
}

const QuotaSpec* QuotaList::find(std::string_view kind, std::string_view name) const {
  const auto found = std::ranges::find_if(
      quotas, [&](const QuotaSpec& quota) { return quota.kind == kind && quota.name == name; });
  return found == quotas.end() ? nullptr : &*found;
}

std::string Quota::subject() const {
  return fmt::format("{} {}", kQuotaKindNames[std::to_underlying(kind)], name);
}

QuotaSpec Quota::to_spec() const {
  QuotaSpec spec{std::string(kQuotaKindNames[std::to_underlying(kind)]), name, {}};
  for (std::size_t i = 0; i < limits.size(); ++i) {
    if (limits[i] > 0) spec.limits.emplace(kQuotaLimits[i].name, limits[i]);
  }
  return spec;
}

Result<Quota> Quota::of(const QuotaSpec& spec) {
  const auto* const kind = std::ranges::find(kQuotaKindNames, spec.kind);
  if (kind == kQuotaKindNames.end()) {
    return bad_quota(
        fmt::format("a quota is for a user, topic or group, not for '{:.40}'", spec.kind));
  }
  GANTRY_TRY(check_quota_name(spec.name));
  Quota quota{static_cast<QuotaKind>(kind - kQuotaKindNames.begin()), spec.name};
  for (const auto& [name, value] : spec.limits) {
    const auto* const info = std::ranges::find(kQuotaLimits, name, &QuotaLimitInfo::name);
    if (info == kQuotaLimits.end() || !limit_applies(*info, quota)) {
      return bad_quota(fmt::format("{} cannot have the limit '{:.40}'; expected one of {}",
                                   quota.subject(), name, limit_names_for(quota)));
    }
    if (value < 1 || value > info->max) {
      return bad_quota(fmt::format("{} is {}; expected 1 to {}", name, value, info->max));
    }
    quota.limits[static_cast<std::size_t>(info - kQuotaLimits.begin())] = value;
  }
  return quota;
}

}  // namespace gantry::protocol
