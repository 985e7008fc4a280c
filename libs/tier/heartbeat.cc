// SPDX-License-Identifier: Apache-2.0
#include "tier/heartbeat.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/decimal.h"
#include "errors/cause.h"
#include "logging/log.h"

namespace gantry::tier {
namespace {

constexpr Logger kLog("tier");
constexpr std::string_view kAliveFolder = "alive/";
constexpr std::int64_t kLeasePeriods = 10, kLeaseMsMin = 20'000, kLeaseMsMax = 3'600'000;
constexpr int kOverwritesOfTwin = 3;

std::string alive_object(const std::string& lineage) { return std::string(kAliveFolder) + lineage; }

std::int64_t lease_ms(const Heartbeat::Time& now) {
  return std::max(kLeaseMsMin, kLeasePeriods * now.period_ms);
}

Result<std::vector<std::string>> lineages_with_heartbeat(bucket::Bucket& bucket) {
  const auto objects = GANTRY_TRY(bucket.list(std::string(kAliveFolder)));
  std::vector<std::string> lineages;
  for (const bucket::Object& object : objects) {
    const std::string name = object.name.substr(kAliveFolder.size());
    if (!name.empty() && !name.contains('.')) lineages.push_back(name);  // not a temporary file
  }
  return lineages;
}

// Releases before feature level 16 write no heartbeat, so use their newest recovery point instead.
Result<std::string> sign_of_life(bucket::Bucket& bucket, const std::string& lineage) {
  const auto beat = bucket.get(alive_object(lineage));
  if (!beat && beat.error().code != ErrorCode::kNotFound) return std::unexpected(beat.error());
  const auto points = GANTRY_TRY(bucket.list(lineage + "/recovery/points/"));
  return beat.value_or("none ") + (points.empty() ? "" : points.back().name);
}

}  // namespace

Result<void> Heartbeat::look_for_twin(bucket::Bucket& bucket, const std::string& own,
                                      const Time& now) {
  if (now.steady_ms > twin_until_ms_) overwrites_ = 0;
  if (!written_ms_) return {};
  const auto found = bucket.get(alive_object(own));
  if (!found && found.error().code != ErrorCode::kNotFound) return std::unexpected(found.error());
  if (!found || found->contains(writer_)) return {};
  ++overwrites_;
  twin_until_ms_ = now.steady_ms + kOverwritesOfTwin * now.period_ms;
  return {};
}

// Other sets' missing heartbeats count only while this set's own writes succeed.
Result<void> Heartbeat::write(bucket::Bucket& bucket, const std::string& own, const Time& now) {
  auto written =
      bucket.put(alive_object(own), fmt::format("{} {} {}\n", lease_ms(now), writer_, ++beats_));
  if (!written || !written_ms_ || now.steady_ms - *written_ms_ > lease_ms(now) / 2) seen_.clear();
  written_ms_ = written ? std::optional(now.steady_ms) : std::nullopt;
  return written;
}

Result<std::vector<std::string>> Heartbeat::running(bucket::Bucket& bucket,
                                                    const std::vector<std::string>& lineages,
                                                    const Time& now) {
  std::vector<std::string> found;
  for (const std::string& lineage : lineages) {
    const auto sign = GANTRY_TRY(sign_of_life(bucket, lineage));
    Seen& seen = seen_[lineage];
    if (seen.content != sign) seen = {sign, now.steady_ms};
    const std::int64_t lease = leading_number(sign, lease_ms(now));
    if (now.steady_ms - seen.since_ms < std::clamp(lease, kLeaseMsMin, kLeaseMsMax))
      found.push_back(lineage);
  }
  return found;
}

// Also waits for other copies of the owner, because one of them may be its real replacement.
Result<void> Heartbeat::take_over(bucket::Bucket& bucket, const Claim& claim,
                                  const std::string& owner, const Time& now,
                                  DeletionRights& rights) {
  const std::string& own = claim.lineages.back();
  auto others = GANTRY_TRY(lineages_with_heartbeat(bucket));
  std::erase_if(others,
                [&](const std::string& lineage) { return lineage == own || lineage == owner; });
  others.push_back(owner);
  const auto alive = GANTRY_TRY(running(bucket, others, now));
  if (!alive.empty()) {
    rights.remark = fmt::format("it takes the prefix over when the heartbeat of {} has stopped",
                                fmt::join(alive, " and "));
    return {};
  }
  const Takeover takeover{now.wall_ms, {claim.lineages.begin(), claim.lineages.end() - 1}};
  GANTRY_TRY(takeover.write(bucket, own));
  GANTRY_TRY(write_owner(bucket, own));
  kLog.warn("this broker set has taken tierPlace over from the lineage {}", owner);
  for (const std::string& lineage : others) GANTRY_TRY(bucket.remove(alive_object(lineage)));
  return {};
}

// A former owner that was only interrupted still needs its objects.
Result<void> Heartbeat::watch_former(bucket::Bucket& bucket, const Claim& claim, const Time& now,
                                     DeletionRights& rights) {
  const std::string& own = claim.lineages.back();
  auto takeover = Takeover::read(bucket, own);
  if (!takeover) return std::unexpected(takeover.error());
  if (takeover->former.empty()) {  // an earlier release or an operator has changed the owner
    takeover = Takeover{now.wall_ms, {claim.lineages.begin(), claim.lineages.end() - 1}};
    GANTRY_TRY(takeover->write(bucket, own));
  }
  auto former = GANTRY_TRY(lineages_with_heartbeat(bucket));
  std::erase_if(former, [&](const std::string& lineage) {
    return std::ranges::count(takeover->former, lineage) == 0;
  });
  const auto alive = GANTRY_TRY(running(bucket, former, now));
  if (!alive.empty()) {
    rights.remark =
        fmt::format("the former owner {} is running again, so its objects are kept", alive.front());
    return {};
  }
  for (const std::string& lineage : former) GANTRY_TRY(bucket.remove(alive_object(lineage)));
  rights.inherited_since_ms = takeover->at_ms;
  return {};
}

Result<DeletionRights> Heartbeat::beat(bucket::Bucket& bucket, const Claim& claim,
                                       const Time& now) {
  const auto standing = GANTRY_TRY(find_standing(bucket, claim));
  GANTRY_TRY(look_for_twin(bucket, claim.lineages.back(), now));
  DeletionRights rights;
  // A full bucket rejects writes. Report the error and continue, because only deletions free space.
  const auto report = [&](const Result<void>& done) {
    if (!done) rights.error = numbered(Cause::kBucketFails, done.error().message);
  };
  report(write(bucket, claim.lineages.back(), now));
  GANTRY_TRY(standing.check_may_write());
  if (overwrites_ >= kOverwritesOfTwin) {
    rights.error = numbered(
        Cause::kForeignBucket,
        "a broker set with a copy of this store uses the same tierPlace, so nothing is deleted");
  }
  if (overwrites_ > 0) return rights;
  rights.own = true;
  if (standing.role == Standing::Role::kOwner) {
    if (claim.lineages.size() > 1) report(watch_former(bucket, claim, now, rights));
    return rights;
  }
  if (std::ranges::count(claim.replaced, standing.owner) > 0) {
    report(take_over(bucket, claim, standing.owner, now, rights));
  } else {
    rights.remark = fmt::format("it is a copy, and the lineage {} owns the prefix", standing.owner);
    if (!claim.replaced.empty())
      rights.remark += "; it takes over only from its original, " + claim.replaced.front();
  }
  return rights;
}

}  // namespace gantry::tier
