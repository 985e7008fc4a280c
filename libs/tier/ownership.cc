// SPDX-License-Identifier: Apache-2.0
#include "tier/ownership.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text_file.h"
#include "errors/cause.h"
#include "protocol/body_codec.h"
#include "tier/segment_format.h"

namespace gantry::tier {
namespace {

constexpr const char* kOwnerObject = "owner";

std::string takeover_object(const std::string& lineage) { return lineage + "/takeover.json"; }

}  // namespace

template <class F, protocol::Is<Takeover> T>
void describe(F& f, T& t) {
  f("atMs", t.at_ms);
  f("former", t.former);
}

// An operator may have written it with any editor.
Result<std::string> read_owner(bucket::Bucket& bucket) {
  const auto bytes = GANTRY_TRY(bucket.get(kOwnerObject));
  const auto owner = decode_text(bytes).value_or(bytes);
  return owner.substr(0, std::min<std::size_t>(owner.find_first_of("\r\n\t /"), 100));
}

Result<void> write_owner(bucket::Bucket& bucket, const std::string& lineage) {
  return bucket.put(kOwnerObject, lineage + '\n');
}

Result<Takeover> Takeover::read(bucket::Bucket& bucket, const std::string& lineage) {
  const auto text = bucket.get(takeover_object(lineage));
  if (text) return protocol::decode_body<Takeover>(takeover_object(lineage), *text);
  if (text.error().code == ErrorCode::kNotFound) return Takeover();
  return std::unexpected(text.error());
}

Result<void> Takeover::write(bucket::Bucket& bucket, const std::string& lineage) const {
  return bucket.put(takeover_object(lineage), protocol::encode_body(*this));
}

Result<void> Standing::check_may_write() const {
  if (role != Role::kReplaced) return {};
  return make_error(
      ErrorCode::kConflict, Cause::kForeignBucket,
      fmt::format("tierPlace belongs to another broker set of this name: the lineage {} "
                  "has taken it over from this one",
                  owner));
}

Result<lineage::Relation> relate_to_owner(bucket::Bucket& bucket, const Claim& claim,
                                          const std::string& owner) {
  // The bucket knows the ids of the branches, but no positions.
  const auto lineage_of = [](const std::vector<std::string>& ids) {
    lineage::Lineage found{{ids.begin(), ids.end()}};
    for (const std::string& id : ids) found.branches.push_back({id, true});
    return found;
  };
  std::vector<std::string> owners;
  if (std::ranges::count(claim.lineages, owner) == 0) {
    auto takeover = GANTRY_TRY(Takeover::read(bucket, owner));
    owners = std::move(takeover.former);
  }
  owners.push_back(owner);
  const lineage::Relation relation =
      lineage::relate(lineage_of(claim.lineages), lineage_of(owners));
  if (relation.kind != lineage::Relation::Kind::kForeign) return relation;
  return make_error(
      ErrorCode::kConflict, Cause::kForeignBucket,
      fmt::format("tierPlace belongs to another broker set of this name, with the lineage {}",
                  owner));
}

Result<Standing> find_standing(bucket::Bucket& bucket, const Claim& claim) {
  using enum Standing::Role;
  const std::string& own = claim.lineages.back();
  const auto owner = read_owner(bucket);
  if (!owner && owner.error().code != ErrorCode::kNotFound) return std::unexpected(owner.error());
  if (!owner && claim.has_segments) {
    return make_error(ErrorCode::kConflict, Cause::kForeignBucket,
                      "tierPlace has no object `owner`, so it is not where this broker set has "
                      "offloaded its messages");
  }
  if (!owner) GANTRY_TRY(write_owner(bucket, own));
  if (!owner || *owner == own) return Standing{kOwner, own};
  if (claim.has_segments && !claim.own_upload.empty()) {
    const auto exists = GANTRY_TRY(bucket.has(index_object(claim.own_upload)));
    if (!exists) {
      return make_error(ErrorCode::kConflict, Cause::kForeignBucket,
                        fmt::format("tierPlace belongs to another broker set of this name, and "
                                    "lacks this one's segment {}",
                                    claim.own_upload));
    }
  }
  const auto relation = GANTRY_TRY(relate_to_owner(bucket, claim, *owner));
  const bool is_replaced = relation.kind == lineage::Relation::Kind::kPrecedes;
  return Standing{is_replaced ? kReplaced : kCopy, *owner};
}

Result<bool> claim_prefix(bucket::Bucket& bucket, const Claim& claim) {
  const auto standing = GANTRY_TRY(find_standing(bucket, claim));
  GANTRY_TRY(standing.check_may_write());
  return standing.role == Standing::Role::kOwner;
}

}  // namespace gantry::tier
