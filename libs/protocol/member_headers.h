// SPDX-License-Identifier: Apache-2.0
// The request with which a tool reaches a member's HTTP port through a broker.
#pragma once

#include <string_view>

namespace gantry::protocol {

// 290005. The request and the response carry the HTTP bodies. The response has the field `status`.
struct AskMemberHeader {
  std::string_view member;  // host:httpPort
  std::string_view method;
  std::string_view path;   // with its query
  std::string_view token;  // the member requires it for changes; may be empty

  static void fields(auto& f, auto& t) {
    f.given("member", t.member);
    f.given("method", t.method);
    f.given("path", t.path);
    f.may("token", t.token);
  }
};

}  // namespace gantry::protocol
