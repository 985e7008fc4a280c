// SPDX-License-Identifier: Apache-2.0
// Named objects, in S3-compatible storage or in a directory. Blocking and thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::bucket {

struct Object {
  std::string name;
  std::int64_t bytes = 0;
};

// A name may have folders, separated by '/'. kUnavailable means that a later attempt may succeed.
class Bucket {
 public:
  virtual ~Bucket() = default;
  // The write is atomic, and the object is durable when this returns.
  virtual Result<void> put(const std::string& name, std::string_view bytes) = 0;
  // Fails with kNotFound if there is no such object.
  virtual Result<std::string> get(const std::string& name) = 0;
  // Like get(), for a byte range. Fails with kCorrupt if the object is too short.
  virtual Result<std::string> get_range(const std::string& name, std::int64_t at,
                                        std::int64_t bytes) = 0;
  virtual Result<bool> has(const std::string& name) = 0;
  // Succeeds if there is no such object.
  virtual Result<void> remove(const std::string& name) = 0;
  // Lists all objects below `folder`, sorted by full name. `folder` is empty or ends with '/'.
  virtual Result<std::vector<Object>> list(const std::string& folder) = 0;
  virtual Result<void> remove_folder(const std::string& folder);
  // Whether calls mostly wait for a server, so that several at a time are faster.
  virtual bool is_remote() const { return false; }
};

// Looks up an environment variable.
using Variables = std::function<std::optional<std::string>(const char* name)>;
// Sleeps for the given time, which may be 0. Returns false if all requests have been cancelled.
using Pause = std::function<bool(std::chrono::milliseconds)>;

// Counts every attempt of a request to S3.
struct Traffic {
  std::atomic<std::int64_t> puts{0}, gets{0}, others{0}, failures{0};
  std::atomic<std::int64_t> uploaded_bytes{0}, downloaded_bytes{0};
};

struct Options {
  Variables variables;  // the server and the credentials: docs/operations/object-storage.md
  Pause pause;
  std::chrono::milliseconds retry_for{60'000};         // no retry starts after this time
  std::chrono::milliseconds attempt_timeout{300'000};  // for a whole transfer
  Traffic* traffic = nullptr;
};

// Opens the folder `set` of `place`, which is a directory or s3://BUCKET/PREFIX. Sends no request.
Result<std::unique_ptr<Bucket>> open_bucket(std::string place, const std::string& set,
                                            Options options);

// Like open_bucket(), but opens `place` itself.
Result<std::unique_ptr<Bucket>> open_place(std::string place, Options options);
// Every call fails with `error`.
std::unique_ptr<Bucket> unusable_bucket(Error error);

}  // namespace gantry::bucket
