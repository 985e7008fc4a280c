// SPDX-License-Identifier: Apache-2.0
#include "sidecar/membership/lost_volume.h"

#include <utility>

#include "logging/log.h"

namespace gantry::sidecar {
namespace {

constexpr Logger kLog("sidecar");
// A node that was deleted may register again, for example after an upgrade.
constexpr std::int64_t kMissingUs = 60'000'000, kLookGapMaxUs = 30'000'000;

std::unexpected<Error> stays(std::string why) {
  return make_error(ErrorCode::kUnavailable, std::move(why));
}

}  // namespace

bool LostVolume::has_been_missing(const std::string& claim_uid) {
  const std::int64_t now_us = clock_.steady_us();
  if (std::exchange(missing_for_, claim_uid) != claim_uid || now_us - last_look_us_ > kLookGapMaxUs)
    first_look_us_ = now_us;
  last_look_us_ = now_us;
  return now_us - first_look_us_ >= kMissingUs;
}

Result<void> LostVolume::free(const std::string& claim_name, const std::stop_token& stop) {
  const auto claim = volumes_.claim(claim_name, stop);
  if (claim ? claim->deleting : claim.error().is_status(404)) return {};
  if (!claim) return stays(claim.error().describe());
  if (claim->volume.empty()) return stays(claim_name + " has no volume yet");
  const auto volume = volumes_.volume(claim->volume, stop);
  if (!volume) return stays(volume.error().describe());
  if (!volume->node) return stays("the volume " + volume->name + " is not tied to one node");
  const auto exists = volumes_.exists(*volume->node, stop);
  if (!exists) return stays(exists.error().describe());
  if (*exists) {  // it may only be drained, full or restarting
    missing_for_.clear();
    return stays("the node " + volume->node->name + " still exists");
  }
  if (!has_been_missing(claim->uid))
    return stays("the node " + volume->node->name + " has been gone for less than a minute");
  if (const auto kept = volumes_.retain(*volume, stop); !kept)
    return stays(kept.error().describe());
  if (const auto gone = volumes_.remove(*claim, stop); !gone) return stays(gone.error().describe());
  kLog.warn(
      "a claim was deleted because its node is gone; its volume is kept claim={} volume={} node={}",
      claim_name, volume->name, volume->node->name);
  return {};
}

}  // namespace gantry::sidecar
