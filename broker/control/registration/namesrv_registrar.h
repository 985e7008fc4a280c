// SPDX-License-Identifier: Apache-2.0
// Registers this broker and its topics at every NameServer: at start, every
// registerNameServerPeriod, at once when topics change, and when a connection to one was lost. Each
// NameServer has its own connection; an unreachable one delays no other. Log shard only.
//
// The leader's registration (103) carries all topics, because a NameServer with
// deleteTopicWithBrokerRegistration deletes the others. A large table goes in parts instead
// (290006, docs/adr/0032-registration-in-parts.md). With enableSingleTopicRegister a changed topic
// is made known by itself (217), which deletes nothing; a deleted one always by a registration.
// While one registration is in flight, further changes wait for its response and go out together.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "base/not_ready.h"
#include "broker/control/context.h"
#include "broker/control/registration/address_server.h"
#include "broker/control/registration/registration_parts.h"
#include "net/remoting_client.h"

namespace gantry::broker {

class NamesrvRegistrar final : private LifecycleListener,
                               private state::StateMachine::Listener,
                               private runtime::IterationHook {
 public:
  NamesrvRegistrar(BrokerContext& context, runtime::Shard& shard);
  ~NamesrvRegistrar() override;

  // Takes the broker out of every route; `done` runs when all have answered or timed out.
  void unregister(std::move_only_function<void()> done);
  // Registers all topics now, for example after brokerPermission has changed.
  void register_all();
  // Routes show all topics as read-only, whatever their permission.
  void set_read_only(bool read_only);
  // Registers at the new addresses. Registrations at the dropped ones are left to expire.
  void set_addresses(const std::vector<std::string>& addresses);

  // From namesrvAddr, or from the address server.
  std::vector<std::string> addresses() const;
  // The broker runs without NameServers on purpose.
  bool is_standalone() const { return namesrvs_.empty() && !address_server_.is_in_use(); }

  // Runs `done` when the registrations now in flight have completed, or after one second.
  void after_registrations(std::move_only_function<void()> done);

  // The same for the registrations that carry the changes made so far. Does not wait for a
  // NameServer whose last registration failed.
  void after_routes_are_updated(std::move_only_function<void()> done);

  // Asks the NameServers, one after the other, until one has answered. `done` gets the last error
  // if none does.
  using Answer = std::move_only_function<void(Result<protocol::Command>)>;
  void ask(protocol::Command request, Answer done);

  struct Status {
    std::string address;
    bool registered = false;
    std::int64_t last_success_ms = 0;
    std::string last_error;
  };
  std::vector<Status> status() const;
  // Why clients cannot find this broker, with each NameServer's last error. Returns nullopt once
  // any registration has succeeded, or if none is needed.
  std::optional<NotReady> obstacle() const;

 private:
  void on_started() override;
  // Registers again if the brokerId or the term has changed.
  void on_raft_changed() override;
  void on_leading(Term /*term*/) override { on_raft_changed(); }
  void on_following() override { on_raft_changed(); }
  struct Namesrv {
    bool registered = false;  // it accepted the last registration
    std::int64_t last_success_ms = 0;
    std::string last_error;
    bool refused = false;  // last_error came from its response
    bool warned = false;
    bool in_flight = false;  // a registration, or forget_follower()
    RegistrationParts unsent;
    bool takes_parts = true;               // until it answers that it does not
    std::optional<std::int64_t> follower;  // the follower brokerId that it may still list
  };
  struct Sent {
    std::int64_t broker_id;
    std::string broker_addr;
    bool is_part;
  };
  struct Waiter {
    std::multiset<std::string> addresses;  // one for each missing response
    std::move_only_function<void()> done;
    std::unique_ptr<runtime::Timer> timer;
  };
  void on_topics_changed(std::span<const std::string> names) override;
  void on_reload() override;
  void on_iteration_end() override;
  // Returns 0 for the leader, the member number for a follower, and nullopt while this member must
  // not register.
  std::optional<std::int64_t> broker_id() const;
  // Keeps a former leader in the routes as master while its successor registers. Producers fail on
  // a route without a master, whereas requests to an old master are forwarded.
  void step_down();
  // Sends all topics, after the registration in flight if there is one.
  void send_registration(const std::string& address);
  void send_unsent(const std::string& address);
  void on_registered(const std::string& address, const Sent& sent,
                     const Result<protocol::Command>& reply);
  // The NameServer may have restarted and lost the registration, so it must be repeated.
  void on_lost(const std::string& address);
  // Clears `in_flight`, sends pending changes and releases waiters.
  void on_request_done(const std::string& address);
  void send_changes();
  void wait_for(std::multiset<std::string> addresses, std::move_only_function<void()> done);
  void release(std::list<Waiter>::iterator waiter);
  // Unregisters the follower address of a leader that now advertises a different one.
  void forget_follower(const std::string& address, std::int64_t number);
  protocol::Command unregister_request(const std::string& broker_addr,
                                       std::int64_t broker_id) const;
  void send_topic(const std::string& address, const protocol::TopicConfig& topic);
  void ask_next(std::vector<std::string> addresses, protocol::Command request, Answer done);
  protocol::Command next_registration(Namesrv& namesrv);
  protocol::Command registration(const std::vector<const protocol::TopicConfig*>& topics,
                                 protocol::DataVersion version, bool lists_all_topics) const;
  std::int32_t own_perm() const;
  // As clients see it in routes: the broker's own permission limits every topic's.
  std::int32_t visible_perm(const protocol::TopicConfig& topic) const;
  std::string own_address() const;
  // Returns the readiness reason for a NameServer that has accepted no registration.
  std::string_view not_ready_reason(const std::string& address, const Namesrv& namesrv) const;

  BrokerContext& context_;
  net::RemotingClient client_;
  AddressServer address_server_;
  std::map<std::string, Namesrv> namesrvs_;
  std::list<Waiter> waiters_;
  std::vector<std::move_only_function<void()>> waiting_for_changes_;  // until on_iteration_end()
  std::set<std::string> changed_;
  bool all_changed_ = false;
  std::optional<std::int64_t> registered_id_;
  Term registered_term_;
  std::int64_t parts_as_whole_ = 0;  // how many parts were sent with code 103
  bool read_only_ = false;
  bool running_ = false;
  std::unique_ptr<runtime::Timer> timer_, retry_timer_;
  std::unique_ptr<runtime::Timer> step_down_timer_;  // set while routes still show it as master
  Lifetime lifetime_;
};

}  // namespace gantry::broker
