// SPDX-License-Identifier: Apache-2.0
// Objects by name, in S3-compatible storage or in a directory. All calls block. Any thread.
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
  // Afterwards the object is durable. It is never there in part.
  virtual Result<void> put(const std::string& name, std::string_view bytes) = 0;
  // kNotFound: there is no such object.
  virtual Result<std::string> get(const std::string& name) = 0;
  // The same for a part. kCorrupt: the object is shorter.
  virtual Result<std::string> get_range(const std::string& name, std::int64_t at,
                                        std::int64_t bytes) = 0;
  virtual Result<bool> has(const std::string& name) = 0;
  // Succeeds if there is no such object.
  virtual Result<void> remove(const std::string& name) = 0;
  // All objects below `folder`, which is empty or ends with '/', by their full names in order.
  virtual Result<std::vector<Object>> list(const std::string& folder) = 0;
  virtual Result<void> remove_folder(const std::string& folder);
  // Whether calls mostly wait for a server, so that several at a time are faster.
  virtual bool is_remote() const { return false; }
};

// Looks up an environment variable.
using Variables = std::function<std::optional<std::string>(const char* name)>;
// Waits for that long, which may be 0. False: the caller has cancelled all requests.
using Pause = std::function<bool(std::chrono::milliseconds)>;

// Counts every attempt of a request to S3.
struct Traffic {
  std::atomic<std::int64_t> puts{0}, gets{0}, others{0}, failures{0};
  std::atomic<std::int64_t> uploaded_bytes{0}, downloaded_bytes{0};
};

struct Options {
  Variables variables;  // the server and the credentials: docs/operations/object-storage.md
  Pause pause;
  std::chrono::milliseconds retry_for{60'000};         // no attempt begins later
  std::chrono::milliseconds attempt_timeout{300'000};  // of a whole transfer
  Traffic* traffic = nullptr;
};

// `place`: a directory, or s3://BUCKET/PREFIX. The result is its folder `set`. Sends no request.
Result<std::unique_ptr<Bucket>> open_bucket(std::string place, const std::string& set,
                                            Options options);

// The same for the place itself.
Result<std::unique_ptr<Bucket>> open_place(std::string place, Options options);
// Every call fails with `error`.
std::unique_ptr<Bucket> unusable_bucket(Error error);

}  // namespace gantry::bucket
