// SPDX-License-Identifier: Apache-2.0
// Private to libs/bucket: the keys that sign requests, which may change at any time. Any thread.
#pragma once

#include <functional>
#include <mutex>

#include "bucket/bucket.h"
#include "bucket/http_transfer.h"

namespace gantry::bucket {

struct Credentials {
  std::string key_id, secret, token;
  std::int64_t expires_s = 0;  // Unix time; if 0, they are reread for every request
  bool is_fixed = false;       // from the environment, so rereading cannot change them
};

// The first of these variables that is set and not empty, without surrounding blanks.
std::string first_variable(const Variables& variables, std::initializer_list<const char*> names);
// Returns the variable without a final '/'. kInvalidArgument unless it is http[s]://HOST[:PORT].
Result<std::string> endpoint_of(const Variables& variables, const char* name,
                                const std::string& otherwise);

class CredentialSource {
 public:
  using Read = std::function<Result<Credentials>(HttpTransfers&)>;

  // The result contacts only the services that the variables name. Sends no request itself.
  static Result<Read> choose(const Variables& variables, const std::string& region);
  explicit CredentialSource(Read read) : read_(std::move(read)) {}

  // Temporary credentials are renewed at half their lifetime.
  Result<Credentials> get(HttpTransfers& http);
  // Call it when the server has rejected the credentials.
  void invalidate();

 private:
  const Read read_;
  std::mutex mutex_;
  Credentials current_;
  std::int64_t renew_at_s_ = 0;
};

}  // namespace gantry::bucket
