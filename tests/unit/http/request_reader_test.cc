// SPDX-License-Identifier: Apache-2.0
#include "http/request_reader.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

namespace gantry::http {
namespace {

using Progress = RequestReader::Progress;

struct Case {
  std::string_view bytes;
  Progress progress;
  int status = 0;           // of a refusal
  std::string_view body{};  // of a complete request
};

// What a request comes to may not depend on how its bytes are cut.
void check(const Case& expected, std::size_t piece) {
  SCOPED_TRACE(std::string(expected.bytes) + " in pieces of " + std::to_string(piece));
  RequestReader reader({.head_bytes = 100, .body_bytes = 10});
  Progress progress = Progress::kMore;
  for (std::string_view rest = expected.bytes; !rest.empty() && progress == Progress::kMore;) {
    progress = reader.take(rest.substr(0, piece));
    rest.remove_prefix(std::min(piece, rest.size()));
  }
  EXPECT_EQ(progress, expected.progress);
  if (progress == Progress::kRefused) {
    EXPECT_EQ(reader.refusal().status, expected.status);
  } else if (progress == Progress::kComplete) {
    EXPECT_EQ(reader.request().body, expected.body);
  }
}

TEST(RequestReader, understands_requests_however_they_are_cut) {
  const std::vector<Case> cases = {
      {"GET / HTTP/1.1\r\n\r\n", Progress::kComplete},
      {"GET / HTTP/1.0\r\nA: b\r\n\r\nmore", Progress::kComplete},
      {"GET / HTTP/1.1\r\nA: b\r\n", Progress::kMore},
      {"PUT /a HTTP/1.1\r\ncontent-length:  3 \r\n\r\nabcd", Progress::kComplete, 0, "abc"},
      {"PUT /a HTTP/1.1\r\nContent-Length: 3\r\n\r\nab", Progress::kMore},
      {"PUT /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3;x=y\r\nabc\r\nA\r\n",
       Progress::kRefused, 413},
      {"PUT /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n",
       Progress::kComplete, 0, "abc"},
      {"PUT /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nabc\r\n", Progress::kRefused,
       400},
      {"PUT /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n-2\r\n", Progress::kRefused, 400},
      {"PUT /a HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\n", Progress::kRefused, 501},
      {"PUT /a HTTP/1.1\r\nContent-Length: 11\r\n\r\n", Progress::kRefused, 413},
      {"PUT /a HTTP/1.1\r\nContent-Length: x\r\n\r\n", Progress::kRefused, 400},
  };
  for (const Case& expected : cases) {
    for (const std::size_t piece : {1U, 2U, 7U, 1000U}) check(expected, piece);
  }
  const std::string endless = "GET / HTTP/1.1\r\nA: " + std::string(200, 'x');
  for (const std::size_t piece : {1U, 1000U}) check({endless, Progress::kRefused, 431}, piece);
  const std::string chunk =
      "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1;" + std::string(300, 'x');
  for (const std::size_t piece : {1U, 1000U}) check({chunk, Progress::kRefused, 400}, piece);
}

TEST(RequestReader, says_once_that_the_client_waits_to_be_asked_for_the_body) {
  RequestReader reader({});
  EXPECT_EQ(reader.take("PUT / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n"),
            Progress::kMore);
  EXPECT_TRUE(reader.take_continue());
  EXPECT_FALSE(reader.take_continue());
  EXPECT_EQ(reader.take("x"), Progress::kComplete);
}

}  // namespace
}  // namespace gantry::http
