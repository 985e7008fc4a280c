// SPDX-License-Identifier: Apache-2.0
// Registers this broker and its topics at every NameServer: at start, every
// registerNameServerPeriod, at once when topics change, and when a connection to one was lost. Each
// NameServer has its own connection; an unreachable one delays no other. Log shard only.
//
// The leader's REGISTER_BROKER request carries all topics, because a NameServer with
// deleteTopicWithBrokerRegistration deletes any topic that is omitted. A large topic table is sent
// in several kRegisterPart requests instead (docs/internals/adr/0032-registration-in-parts.md).
// With enableSingleTopicRegister, a changed topic is sent alone in REGISTER_TOPIC_IN_NAMESRV;
// deleting a topic still needs a full registration. While one registration is in flight, further
// changes wait for its response and are then sent together.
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
#include "protocol/name_server_headers.h"
#include "protocol/register_broker.h"
#include "runtime/slices.h"

namespace gantry::broker {

class NamesrvRegistrar final : private LifecycleListener,
                               private state::StateMachine::Listener,
                               private runtime::IterationHook {
 public:
  NamesrvRegistrar(BrokerContext& context, runtime::Shard& shard);
  ~NamesrvRegistrar() override;

  // Removes the broker from every route. `done` runs when all NameServers have answered or timed
  // out.
  void unregister(std::move_only_function<void()> done);
  // Registers all topics now, for example after brokerPermission has changed.
  void register_all();
  // While `read_only` is set, all topics are registered without write permission.
  void set_read_only(bool read_only);
  std::int32_t own_perm() const;  // that the routes of this set have at most
  // While this is set, a standby registers its primary's leader in place of itself.
  struct OtherSite {
    std::string address;
    Term term;
    std::int32_t permission = 0;
    bool operator==(const OtherSite&) const = default;
  };
  void set_other_site(const std::optional<OtherSite>& leader);
  // Replaces the list of NameServers. Registrations at removed NameServers are left to expire.
  void set_addresses(const std::vector<std::string>& addresses);

  // Returns the NameServers' addresses, which come from namesrvAddr or from the address server.
  std::vector<std::string> addresses() const;
  // Whether the broker is configured to run without NameServers.
  bool is_standalone() const { return namesrvs_.empty() && !address_server_.is_in_use(); }

  // Runs `done` when the registrations now in flight have completed, or after one second.
  void after_registrations(std::move_only_function<void()> done);

  // Runs `done` when the topic changes made so far are registered, or after one second. Does not
  // wait for a NameServer whose last registration failed.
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
  // The key of a registration at a NameServer.
  struct Identity {
    std::string cluster, name, address;
    std::int64_t id = 0;
  };
  struct Namesrv {
    // Whether the NameServer accepted the last registration.
    bool registered = false;
    std::int64_t last_success_ms = 0;
    std::string last_error;
    // Whether `last_error` is a rejection by the NameServer rather than a network error.
    bool refused = false;
    bool warned = false;
    // Whether the NameServer's last answer was that another store has this broker's name.
    bool is_name_taken = false;
    // How many probes the NameServer must answer before this broker registers again.
    int probes_left = 0;
    // Whether a register or unregister request to this NameServer awaits its response.
    bool in_flight = false;
    // Whether that request is still being copied or encoded, and may still be sent then.
    enum class Encoding : std::uint8_t { kNone, kCurrent, kOutdated };
    Encoding encoding = Encoding::kNone;
    RegistrationParts unsent;
    // Whether the NameServer accepts topics split over several kRegisterPart requests. Assumed
    // until it rejects one, or turns out to be RocketMQ 4, which would never answer.
    bool takes_parts = true;
    bool is_version_known = false, is_release_4 = false;
    // For a NameServer that takes no parts: the job that copies the topics, and the size of the
    // table when it last did not fit into one request.
    std::unique_ptr<runtime::Slices> copying;
    std::size_t too_many_topics = SIZE_MAX;
    // The brokerId that this member registered as a follower. Needed to remove that registration
    // when it becomes the leader.
    std::optional<std::int64_t> follower;
    // The last registration that was sent. Needed to remove it when the broker is renamed.
    std::optional<Identity> sent_as;

    void learn_version(std::int32_t version);
  };
  struct Sent {
    std::int64_t broker_id;
    std::string broker_addr;
    bool is_part;
  };
  struct Registration {
    protocol::RegisterBrokerHeader header;
    protocol::RegisterBrokerBody body;
    std::optional<protocol::RegistrationPart> place;  // set for a kRegisterPart request
    bool needs_all_topics = false;                    // copy_topics() has yet to add them

    protocol::Command encode() const;  // any thread
  };
  struct Waiter {
    // Holds a NameServer's address once for each response that is still awaited from it.
    std::multiset<std::string> addresses;
    std::move_only_function<void()> done;
    std::unique_ptr<runtime::Timer> timer;
  };
  void on_topics_changed(std::span<const std::string> names) override;
  void on_reload() override;
  void on_iteration_end() override;
  // Returns the brokerId to register: 0 for the leader, Member::number for a follower. Returns
  // nullopt, meaning "do not register", if this broker is not a member or is between the two roles.
  std::optional<std::int64_t> broker_id() const;
  // Delays a former leader's registration as a follower, to give the new leader time to register.
  // Without the delay, the route would briefly have no master, and sends would fail.
  void step_down();
  // Registers all topics at this NameServer, after any registration in flight has completed.
  void send_registration(const std::string& address);
  void send_unsent(const std::string& address);
  void ask_version(const std::string& address);
  void copy_topics(const std::string& address, const Sent& sent, Registration empty);
  void encode_and_send(const std::string& address, const Sent& sent, Registration next);
  void on_encoded(const std::string& address, const Sent& sent, protocol::Command request);
  void send_encoded(const std::string& address, const Sent& sent, protocol::Command request);
  void outdate_encodings();
  void on_registered(const std::string& address, const Sent& sent,
                     const Result<protocol::Command>& reply);
  // Handles a lost connection. The NameServer may have restarted, so the broker registers again.
  void on_lost(const std::string& address);
  // A restarted NameServer gives the route to the first store that registers. A broker whose name
  // was taken therefore waits until the NameServer has been reachable for some time.
  void probe(const std::string& address);
  void on_request_done(const std::string& address);
  void publish_name_taken();
  // Consumers of the replaced store may still run, with offsets that this store gives out again.
  void fork_from_replaced_store();
  void send_changes();
  void wait_for(std::multiset<std::string> addresses, std::move_only_function<void()> done);
  void release(std::list<Waiter>::iterator waiter);
  // Removes this member's follower registration (brokerId `number`) from the NameServer at
  // `address`. Needed when the member becomes leader and advertises a different address.
  void forget_follower(const std::string& address, std::int64_t number);
  // Removes a registration, and then goes on with the unsent topics.
  void withdraw(const std::string& address, const Identity& member);
  Identity identity(const std::string& broker_addr, std::int64_t broker_id) const;
  static protocol::Command unregister_request(const Identity& member);
  void send_topic(const std::string& address, const protocol::TopicConfig& topic);
  void ask_next(std::vector<std::string> addresses, protocol::Command request, Answer done);
  Registration next_registration(Namesrv& namesrv);
  Registration registration(const std::vector<const protocol::TopicConfig*>& topics,
                            protocol::DataVersion version, bool lists_all_topics) const;
  void add_topic(protocol::RegisterBrokerBody& body, const protocol::TopicConfig& topic) const;
  // Returns the topic's permission for routes, which is limited by the broker's own permission.
  std::int32_t visible_perm(const protocol::TopicConfig& topic) const;
  std::string own_address() const;
  // Returns why this NameServer has accepted no registration, as a code for the readiness probe.
  std::string_view not_ready_reason(const std::string& address, const Namesrv& namesrv) const;

  BrokerContext& context_;
  net::RemotingClient client_;
  AddressServer address_server_;
  std::map<std::string, Namesrv> namesrvs_;
  std::list<Waiter> waiters_;
  // Callbacks that wait for topic changes not yet sent to the NameServers.
  std::vector<std::move_only_function<void()>> waiting_for_changes_;
  std::set<std::string> changed_;
  bool all_changed_ = false;
  std::optional<std::int64_t> registered_id_;
  Term registered_term_;
  // Counts the parts of the topic table that were sent as ordinary REGISTER_BROKER requests. It is
  // added to each part's data version, because a NameServer ignores changes under a known version.
  std::int64_t parts_as_whole_ = 0;
  std::optional<OtherSite> other_site_;
  bool read_only_ = false;
  bool running_ = false;
  enum class ReplacedStore : std::uint8_t { kNone, kNeedsFork, kForking, kForked };
  ReplacedStore replaced_store_ = ReplacedStore::kNone;
  std::unique_ptr<runtime::Timer> timer_, retry_timer_;
  // Set while this member no longer leads but has not yet registered as a follower.
  std::unique_ptr<runtime::Timer> step_down_timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker
