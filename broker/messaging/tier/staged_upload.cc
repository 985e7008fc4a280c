// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/staged_upload.h"

#include "broker/messaging/tier/prefix_heartbeat.h"
#include "errors/cause.h"
#include "logging/log.h"
#include "tier/segment_copy.h"
#include "tier/staged_bucket.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("tier");
constexpr std::chrono::seconds kStagedRetry{5};

Result<void> move_staged(bucket::Bucket& staged, const std::string& upload, bucket::Bucket& bucket,
                         tier::Claim claim) {
  // claim_prefix() rejects an empty bucket prefix if it expects segments there. After a restore, an
  // empty prefix is normal.
  claim.has_segments = false;
  GANTRY_TRY(tier::claim_prefix(bucket, claim));
  const auto objects = GANTRY_TRY(staged.list(upload + '/'));
  for (const bucket::Object& object : objects) {
    const auto bytes = GANTRY_TRY(staged.get(object.name));
    GANTRY_TRY(bucket.put(object.name, bytes));
  }
  return staged.remove_folder(upload + '/');
}

// Lists the segments that a restore from a backup has left in the local folder `staged` for upload.
// Removes the folder if it is empty.
Result<std::deque<std::string>> list_staged(bucket::Bucket& staged) {
  const auto objects = GANTRY_TRY(staged.list(""));
  std::deque<std::string> uploads;
  for (const auto& [upload, bytes] : tier::sizes_by_upload(objects)) {
    if (upload.contains("/segments/")) uploads.push_back(upload);
  }
  if (objects.empty()) GANTRY_TRY(staged.remove_folder(""));
  return uploads;
}

}  // namespace

StagedUpload::StagedUpload(io::FileSystem& files, const std::string& store, runtime::Loop& loop,
                           storage::StoreView& storage, bucket::Bucket& bucket)
    : loop_(loop), storage_(storage), bucket_(bucket) {
  if (!files.exists(store + '/' + tier::kStagedFolder).value_or(true)) return;
  auto opened = bucket::open_bucket(store, tier::kStagedFolder, {});
  staged_ = opened ? *std::move(opened) : bucket::unusable_bucket(std::move(opened).error());
  is_done_ = false;
}

std::unique_ptr<bucket::Bucket> StagedUpload::overlay(
    std::unique_ptr<bucket::Bucket> bucket) const {
  if (!staged_) return bucket;
  return tier::with_staged(*staged_, std::move(bucket));
}

void StagedUpload::stop() {
  retry_timer_.reset();
  lifetime_.end();
}

void StagedUpload::step() {
  if (is_done_) return;
  if (!worker_) worker_ = loop_.make_worker("tier-restore");
  worker_->post([this, upload = left() > 0 ? uploads_.front() : "", claim = claim_of(storage_),
                 owner = lifetime_.watch()] {
    const auto work = [&]() -> Result<Uploads> {
      if (upload.empty()) return list_staged(*staged_);
      GANTRY_TRY(move_staged(*staged_, upload, bucket_, claim));
      return {};
    };
    loop_.post(owner.guard([this, listed = work()]() mutable { finish(std::move(listed)); }));
  });
}

void StagedUpload::finish(Result<Uploads> listed) {
  error_ = listed ? "" : numbered(Cause::kBucketFails, listed.error().message);
  if (!listed) {
    static RateLimit limit(30'000);
    kLog.error(limit, "tiered storage has failed to upload the restored segments: {}", error_);
    retry_timer_ = loop_.after(kStagedRetry, [this] { step(); });
    return;
  }
  if (left() > 0) {
    uploads_.pop_front();
  } else {
    uploads_ = *std::move(listed);
    is_done_ = uploads_.empty();
  }
  if (is_done_) kLog.info("the restored segments are in the bucket");
  step();
}

}  // namespace gantry::broker
