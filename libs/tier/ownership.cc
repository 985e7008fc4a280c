// SPDX-License-Identifier: Apache-2.0
#include "tier/ownership.h"

#include <fmt/format.h>

#include <algorithm>

#include "errors/cause.h"

namespace gantry::tier {
namespace {

constexpr const char* kOwnerObject = "owner";

}  // namespace

Result<std::string> read_owner(bucket::Bucket& bucket) {
  auto owner = bucket.get(kOwnerObject);
  if (owner)
    owner->resize(
        std::min(owner->find_first_of("\r\n"), std::min<std::size_t>(owner->size(), 100)));
  return owner;
}

Result<bool> claim_prefix(bucket::Bucket& bucket, const Claim& claim) {
  const auto owner = read_owner(bucket);
  if (!owner && owner.error().code != ErrorCode::kNotFound) return std::unexpected(owner.error());
  if (!owner && claim.has_segments) {
    return make_error(ErrorCode::kConflict, Cause::kForeignBucket,
                      "tierPlace has no object `owner`, so it is not where this broker set has "
                      "offloaded its messages");
  }
  if (owner && *owner == claim.lineages.back()) return true;
  if (owner && std::ranges::count(claim.lineages, *owner) == 0) {
    return make_error(ErrorCode::kConflict, Cause::kForeignBucket,
                      fmt::format("tierPlace belongs to another broker set of this name, with the "
                                  "lineage {}",
                                  *owner));
  }
  if (owner && std::ranges::count(claim.replaced, *owner) == 0) return false;
  GANTRY_TRY(bucket.put(kOwnerObject, claim.lineages.back() + '\n'));
  return true;
}

}  // namespace gantry::tier
