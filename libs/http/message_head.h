// SPDX-License-Identifier: Apache-2.0
// Converts between the bytes of HTTP/1 messages and cpp-httplib's Request and Response (ADR 0035).
// Private to libs/http.
#pragma once

#include <string>
#include <string_view>

namespace httplib {
struct Request;
struct Response;
}  // namespace httplib

namespace gantry::http {

// Fills in the method, the decoded path, the query parameters and the headers. `head` is the
// request line and the header lines. False if it is not the head of an HTTP/1 request, or if a
// header line is longer than 8 KiB.
[[nodiscard]] bool parse_request_head(std::string_view head, httplib::Request& request);

// The status line and the headers, up to and including the empty line. Adds Content-Length and
// "Connection: close".
std::string format_response_head(const httplib::Response& response);

}  // namespace gantry::http
