// SPDX-License-Identifier: Apache-2.0
// An HTTP request: whatever comes, it means the same in one piece and byte by byte, and takes no
// more memory than its limits allow.
#include <httplib.h>

#include <cstdlib>
#include <string_view>

#include "http/message_head.h"
#include "http/request_reader.h"

using gantry::http::RequestReader;

extern "C" int LLVMFuzzerTestOneInput(const unsigned char* data, std::size_t size) {
  constexpr gantry::http::RequestLimits kLimits{.head_bytes = 512, .body_bytes = 256};
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  RequestReader whole(kLimits);
  RequestReader pieces(kLimits);
  const auto expected = whole.take(bytes);
  auto progress = RequestReader::Progress::kMore;
  for (std::size_t i = 0; i < size && progress == RequestReader::Progress::kMore; ++i) {
    progress = pieces.take(bytes.substr(i, 1));
    if (pieces.bytes_held() > 2048) std::abort();
  }
  if (progress != expected) std::abort();
  if (whole.request().head != pieces.request().head) std::abort();
  if (whole.request().body != pieces.request().body) std::abort();
  httplib::Request parsed;
  if (gantry::http::parse_request_head(bytes, parsed) && parsed.path.size() > size) std::abort();
  return 0;
}
