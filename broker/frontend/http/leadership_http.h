// SPDX-License-Identifier: Apache-2.0
// GET /v1/leadership tells clients such as the sidecar whether this member leads. With
// ?known=STATE&waitMillis=N it long-polls for a change. The endpoint works even while the store is
// not open. A member claims leadership only while its event loop responds, because a stalled leader
// might have been replaced without knowing.
#pragma once

#include <cstddef>

#include "broker/frontend/http/leadership_cache.h"
#include "http/http_server.h"
#include "runtime/shard.h"
#include "storage/store_view.h"

namespace gantry::broker {

class LeadershipHttp final : private storage::RoleObserver {
 public:
  // Limits concurrent long polls. The HTTP server has this many extra threads for them.
  static constexpr std::size_t kWaitingMax = 2;

  LeadershipHttp(runtime::Shard& shard, http::HttpServer& server);
  ~LeadershipHttp() override;

  // Start and stop observing the store's role. Log shard only.
  void attach(storage::StoreView& storage);
  void detach();
  // Ends all long polls, so that the HTTP server can stop. Any thread.
  void close() { cache_.close(); }

 private:
  void on_leading(Term) override { publish(); }
  void on_following() override { publish(); }
  void on_raft_changed() override { publish(); }
  void publish();
  http::Response answer(const http::Request& request);

  runtime::Shard& shard_;
  LeadershipCache cache_{kWaitingMax};
  storage::StoreView* storage_ = nullptr;  // shard only
};

}  // namespace gantry::broker
