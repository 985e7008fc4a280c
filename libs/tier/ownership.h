// SPDX-License-Identifier: Apache-2.0
// Decides which broker set may delete the objects under a prefix. A restored or recovered set is a
// new lineage, and inherits the objects of the earlier ones
// (docs/internals/adr/0048-deletions-in-the-bucket.md). All calls block. Any thread.
#pragma once

#include "bucket/bucket.h"
#include "lineage/lineage.h"

namespace gantry::tier {

struct Claim {
  std::vector<std::string> lineages;  // ids, the oldest first; the last is this set's own
  bool has_segments = false;
  std::vector<std::string> replaced{};  // earlier lineages, from which it takes the prefix over
  std::string own_upload{};             // of its newest segment, unless that is inherited
};

// Returns the lineage that owns the prefix, or kNotFound if none does.
Result<std::string> read_owner(bucket::Bucket& bucket);
Result<void> write_owner(bucket::Bucket& bucket, const std::string& lineage);

struct Takeover {
  std::int64_t at_ms = 0;
  std::vector<std::string> former;  // lineages, the oldest first; empty if none is recorded

  static Result<Takeover> read(bucket::Bucket& bucket, const std::string& lineage);
  Result<void> write(bucket::Bucket& bucket, const std::string& lineage) const;
};

// Fails with kConflict if `owner` is an unrelated set.
Result<lineage::Relation> relate_to_owner(bucket::Bucket& bucket, const Claim& claim,
                                          const std::string& owner);

struct Standing {
  enum class Role : std::uint8_t {
    kOwner,
    kCopy,      // it may write, and delete its own uploads
    kReplaced,  // the owner has inherited its uploads, so it may neither write nor delete
  };
  Role role = Role::kCopy;
  std::string owner;

  Result<void> check_may_write() const;
};
// A set without segments becomes the owner of an unowned prefix. Fails with kConflict if the prefix
// belongs to an unrelated set.
Result<Standing> find_standing(bucket::Bucket& bucket, const Claim& claim);
// The same for a set that is about to write. Returns true if the set is the owner.
Result<bool> claim_prefix(bucket::Bucket& bucket, const Claim& claim);

}  // namespace gantry::tier
