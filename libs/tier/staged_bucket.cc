// SPDX-License-Identifier: Apache-2.0
#include "tier/staged_bucket.h"

namespace gantry::tier {
namespace {

class StagedBucket final : public bucket::Bucket {
 public:
  StagedBucket(Bucket& staged, std::unique_ptr<Bucket> bucket)
      : staged_(staged), bucket_(std::move(bucket)) {}

  Result<std::string> get_range(const std::string& name, std::int64_t at,
                                std::int64_t bytes) override {
    auto local = staged_.get_range(name, at, bytes);
    if (local || local.error().code != ErrorCode::kNotFound) return local;
    return bucket_->get_range(name, at, bytes);
  }
  Result<void> put(const std::string& name, std::string_view bytes) override {
    return bucket_->put(name, bytes);
  }
  Result<std::string> get(const std::string& name) override { return bucket_->get(name); }
  Result<bool> has(const std::string& name) override { return bucket_->has(name); }
  Result<void> remove(const std::string& name) override { return bucket_->remove(name); }
  Result<std::vector<bucket::Object>> list(const std::string& folder) override {
    return bucket_->list(folder);
  }
  bool is_remote() const override { return bucket_->is_remote(); }

 private:
  Bucket& staged_;
  const std::unique_ptr<Bucket> bucket_;
};

}  // namespace

std::unique_ptr<bucket::Bucket> with_staged(bucket::Bucket& staged,
                                            std::unique_ptr<bucket::Bucket> bucket) {
  return std::make_unique<StagedBucket>(staged, std::move(bucket));
}

}  // namespace gantry::tier
