// SPDX-License-Identifier: Apache-2.0
// The request with which a tool reaches the HTTP port of a member by way of a broker.
#pragma once

#include <string_view>

namespace gantry::protocol {

// 290005. The bodies of the request and of its answer are those of HTTP, and the answer has the
// field `status`.
struct AskMemberHeader {
  std::string_view member;  // host:httpPort
  std::string_view method;
  std::string_view path;   // with its query
  std::string_view token;  // which the member wants to see for changes; empty: none

  static void fields(auto& f, auto& t) {
    f.given("member", t.member);
    f.given("method", t.method);
    f.given("path", t.path);
    f.may("token", t.token);
  }
};

}  // namespace gantry::protocol
