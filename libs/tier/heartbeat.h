// SPDX-License-Identifier: Apache-2.0
// Writes a broker set's heartbeat to the bucket, and takes the prefix over when all other sets'
// heartbeats have stopped. It compares no clocks: a set has stopped when its object has not changed
// for the lease that the object states. For one term of a leader. Blocks; one thread at a time.
#pragma once

#include <map>

#include "tier/ownership.h"

namespace gantry::tier {

struct DeletionRights {
  bool own = false;  // for the uploads of this lineage
  // for earlier lineages' uploads; the takeover time
  std::optional<std::int64_t> inherited_since_ms;
  std::string remark;  // why inherited uploads may not be deleted
  std::string error;
};

class Heartbeat {
 public:
  // `writer` must be unique.
  explicit Heartbeat(std::string writer) : writer_(std::move(writer)) {}

  struct Time {
    std::int64_t steady_ms = 0, wall_ms = 0;
    std::int64_t period_ms = 0;  // until the next call
  };
  // An error means that the set must not write.
  Result<DeletionRights> beat(bucket::Bucket& bucket, const Claim& claim, const Time& now);

 private:
  struct Seen {
    std::string content;
    std::int64_t since_ms = 0;
  };
  Result<void> look_for_twin(bucket::Bucket& bucket, const std::string& own, const Time& now);
  Result<void> write(bucket::Bucket& bucket, const std::string& own, const Time& now);
  // Returns the `lineages` that may still be running.
  Result<std::vector<std::string>> running(bucket::Bucket& bucket,
                                           const std::vector<std::string>& lineages,
                                           const Time& now);
  Result<void> take_over(bucket::Bucket& bucket, const Claim& claim, const std::string& owner,
                         const Time& now, DeletionRights& rights);
  Result<void> watch_former(bucket::Bucket& bucket, const Claim& claim, const Time& now,
                            DeletionRights& rights);

  const std::string writer_;
  std::int64_t beats_ = 0;
  std::optional<std::int64_t> written_ms_;
  std::map<std::string, Seen> seen_;  // by lineage
  // How often another process has overwritten this lineage's object. A single overwrite may be a
  // former leader's late write.
  int overwrites_ = 0;
  std::int64_t twin_until_ms_ = 0;
};

}  // namespace gantry::tier
