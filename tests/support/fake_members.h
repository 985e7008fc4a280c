// SPDX-License-Identifier: Apache-2.0
// The HTTP of a broker that belongs to a set, as far as it is about members.
#pragma once

#include <atomic>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string>

#include "http/http_server.h"

namespace gantry::membership_client::test {

// Members m0, m1, … at b-0, b-1, …; m0 leads, the last one is the broker that is asked.
class FakeMembers {
 public:
  using Json = nlohmann::json;

  explicit FakeMembers(int count) : count_(count) {
    server_.get("/v1/members", [this](const http::Request&) { return members(); });
    server_.post("/v1/members/{uuid}/stop", [this](const http::Request&) {
      const std::lock_guard lock(mutex_);
      if (refusals_left_-- == 0) stop_status_ = 0;
      return stop_status_ == 0 ? http::Response{.body = "{}"} : refusal(stop_status_, stop_why_);
    });
    server_.del("/v1/members/{uuid}", [this](const http::Request& request) {
      const std::lock_guard lock(mutex_);
      if (!removed_.empty()) return refusal(404, "no such member");
      if (!removal_why_.empty()) return refusal(409, removal_why_);
      removed_ = request.params.at("uuid");
      return http::Response{.body = "{}"};
    });
    port_ = server_.listen("127.0.0.1", 0).value_or(0);
  }
  ~FakeMembers() { stop(); }

  void stop() { server_.stop(); }
  std::string host_port() const { return "127.0.0.1:" + std::to_string(port_); }
  void refuse_stop(int status, const std::string& why = {}) {
    const std::lock_guard lock(mutex_);
    stop_status_ = status;
    stop_why_ = why;
  }
  void allow_stop_after(int refusals) {
    const std::lock_guard lock(mutex_);
    refusals_left_ = refusals;
  }
  // Empty: members may be removed.
  void refuse_removal(const std::string& why) {
    const std::lock_guard lock(mutex_);
    removal_why_ = why;
  }
  // That member does not answer; -1: all do.
  void silence(int ordinal) {
    const std::lock_guard lock(mutex_);
    silent_ = ordinal;
  }
  std::string removed() const {
    const std::lock_guard lock(mutex_);
    return removed_;
  }

 private:
  static http::Response refusal(int status, const std::string& why) {
    return {.status = status, .body = Json{{"error", why}}.dump()};
  }

  http::Response members() {
    const std::lock_guard lock(mutex_);
    Json body{{"self", "m" + std::to_string(count_ - 1)},
              {"members", Json::array()},
              {"candidates", Json::array()}};
    for (int i = 0; i < count_; ++i) {
      const std::string uuid = "m" + std::to_string(i);
      if (uuid == removed_) continue;
      Json member{{"uuid", uuid},
                  {"address", "b-" + std::to_string(i) + ".b.shop.svc:10912"},
                  {"voter", true},
                  {"leader", i == 0 && silent_ != 0},
                  {"self", i == count_ - 1},
                  {"connected", i != silent_}};
      if (i != 0) {
        member["progress"] = {{"lagBytes", 0},
                              {"answers", i != silent_},
                              {"recovering", false},
                              {"state", "replicate"}};
      }
      body["members"].push_back(std::move(member));
    }
    return {.body = body.dump()};
  }

  const int count_;
  mutable std::mutex mutex_;
  int stop_status_ = 0, refusals_left_ = -1, silent_ = -1, port_ = 0;
  std::string stop_why_, removal_why_, removed_;
  http::HttpServer server_;
};

}  // namespace gantry::membership_client::test
