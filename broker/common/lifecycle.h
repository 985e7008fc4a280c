// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "broker/common/session_id.h"
#include "storage/observers.h"

namespace gantry::storage {
class StoreView;
}

namespace gantry::broker {

// Services start in the order of their stages, and stop in the reverse order. Within a stage, they
// always hear of an event in the order of their construction.
enum class Stage : std::uint8_t {
  kReplication,
  kTables,  // clients, locks and timers
  kTransactions,
  kRequests,
  kAppender,
  kBackground,  // work that no request has asked for
  kFrontend,
};

class Lifecycle;

// The base class of services that react when the broker starts, stops or changes its Raft role, or
// when a session ends. A listener is registered for as long as it exists. Log shard only.
class LifecycleListener : public storage::RoleObserver {
 public:
  explicit LifecycleListener(Lifecycle& lifecycle, Stage stage = Stage::kRequests);
  ~LifecycleListener() override { std::erase(stage_, this); }
  LifecycleListener(const LifecycleListener&) = delete;
  LifecycleListener& operator=(const LifecycleListener&) = delete;

  virtual void on_started() {}   // the store has started
  virtual void on_stopping() {}  // the store is about to close, and still accepts records
  virtual void on_stopped() {}   // the store is closed, so nothing more will commit
  virtual void on_session_ended(SessionId /*session*/) {}  // a client's connection has closed

 private:
  std::vector<LifecycleListener*>& stage_;
};

// Delivers each event to all listeners. A Lifecycle must outlive its listeners.
class Lifecycle final : private storage::RoleObserver {
 public:
  explicit Lifecycle(storage::StoreView& storage);
  ~Lifecycle() override;

  void started();
  void stopping();
  void stopped();
  void session_ended(SessionId session);
  void config_changed() { ++config_version_; }
  std::uint64_t config_version() const { return config_version_; }

 private:
  friend class LifecycleListener;
  void on_leading(Term term) override;
  void on_following() override;
  void on_raft_changed() override;

  storage::StoreView& storage_;
  std::uint64_t config_version_ = 0;
  std::array<std::vector<LifecycleListener*>, static_cast<std::size_t>(Stage::kFrontend) + 1>
      stages_;
};

}  // namespace gantry::broker
