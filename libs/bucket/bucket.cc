// SPDX-License-Identifier: Apache-2.0
#include "bucket/bucket.h"

#include <fmt/format.h>

#include "bucket/directory_bucket.h"
#include "bucket/s3_bucket.h"

namespace gantry::bucket {
namespace {

constexpr std::string_view kS3 = "s3://";

Result<void> check_place(const std::string& place) {
  if (place.empty() ||
      (place.starts_with(kS3) ? place == kS3 || place[kS3.size()] == '/' : place.contains("://"))) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("'{}': expected a directory or s3://BUCKET/PREFIX", place));
  }
  return {};
}

class UnusableBucket final : public Bucket {
 public:
  explicit UnusableBucket(Error error) : error_(std::move(error)) {}

  Result<void> put(const std::string&, std::string_view) override { return error_; }
  Result<std::string> get(const std::string&) override { return error_; }
  Result<std::string> get_range(const std::string&, std::int64_t, std::int64_t) override {
    return error_;
  }
  Result<bool> has(const std::string&) override { return error_; }
  Result<void> remove(const std::string&) override { return error_; }
  Result<std::vector<Object>> list(const std::string&) override { return error_; }

 private:
  const std::unexpected<Error> error_;
};

}  // namespace

Result<void> Bucket::remove_folder(const std::string& folder) {
  const auto objects = GANTRY_TRY(list(folder));
  for (const Object& object : objects) GANTRY_TRY(remove(object.name));
  return {};
}

// Weak, because the simulator links its own.
[[gnu::weak]] Result<std::unique_ptr<Bucket>> open_bucket(std::string place, const std::string& set,
                                                          Options options) {
  if (set.empty() || set.starts_with('.') || set.contains('/')) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("the broker name '{}' cannot be the name of a folder", set));
  }
  GANTRY_TRY(check_place(place));
  place += place.ends_with('/') ? set : '/' + set;
  return open_place(std::move(place), std::move(options));
}

Result<std::unique_ptr<Bucket>> open_place(std::string place, Options options) {
  GANTRY_TRY(check_place(place));
  if (!place.starts_with(kS3)) return open_directory_bucket(place);
  if (place.ends_with('/')) place.pop_back();
  return open_s3_bucket(place.substr(kS3.size()), std::move(options));
}

std::unique_ptr<Bucket> unusable_bucket(Error error) {
  return std::make_unique<UnusableBucket>(std::move(error));
}

}  // namespace gantry::bucket
