// SPDX-License-Identifier: Apache-2.0
// Responses of a bucket. The first line is a Content-Range or a redirect's target, the rest a body.
#include <cstdlib>

#include "bucket/s3_hosts.h"
#include "bucket/s3_replies.h"

using namespace gantry::bucket;  // NOLINT: a test program

extern "C" int LLVMFuzzerTestOneInput(const unsigned char* data, std::size_t size) {
  const std::string input(reinterpret_cast<const char*>(data), size);
  const std::string line = input.substr(0, input.find('\n')), body = input.substr(line.size());
  (void)parse_listing(body);
  const auto target = gantry::url::parse(line);
  if (target && may_redirect(*gantry::url::parse("https://store.test"), "mq", *target) &&
      (target->scheme != "https" || !target->host.ends_with("store.test")))
    std::abort();
  for (const int status : {200, 206}) {
    HttpResponse response{status, body, {{"content-range", line}}};
    if (cut_to_range(response, 5, 10) && (response.body.empty() || response.body.size() > 10))
      std::abort();
  }
  return 0;
}
