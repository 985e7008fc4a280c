// SPDX-License-Identifier: Apache-2.0
// Carries Raft messages over TCP. Each connection starts with a hello, in which each side
// identifies itself. Every member dials the others, so a pair usually has two connections, and
// sends on the newest. A message that cannot be queued is dropped and counted, as Raft resends.
//
// Belongs to the replica's owner. Log shard only. Must not be destroyed from inside a callback.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "logging/log_deduplicator.h"
#include "net/frame_endpoint.h"
#include "raft/message.h"
#include "raft_transport/codec.h"
#include "raft_transport/hello.h"
#include "raft_transport/proof.h"
#include "replog/peer_transport.h"
#include "runtime/loop.h"

namespace gantry::runtime {
class Shard;
}

namespace gantry::raft_transport {

// A connection whose hello was accepted.
struct Peer {
  Hello hello;
  std::string dialled;  // the address that we dialled; empty for an incoming connection
  // The peer's clock minus ours, minus the transit time of its first hello.
  std::int64_t clock_ahead_ms = 0;
  bool proven = false;  // it knows the secret
};

struct TransportStats {
  std::size_t connected_peers = 0;  // members, not connections
  std::uint64_t bytes_in = 0, bytes_out = 0;
  std::uint64_t dropped_messages = 0;  // no connection to the member, or its queue was full
  std::uint64_t reconnects = 0;        // dialled connections that replaced an earlier one
  std::uint64_t refused = 0;           // rejected hellos
  std::uint64_t protocol_errors = 0;
};

class TcpTransport final : public replog::PeerTransport, private net::FrameHandler {
 public:
  struct Callbacks {
    // Delivers a member's message. `body` is valid during the call.
    std::function<void(raft::Message message, std::string_view body)> receive;
    // Called when peers(), own_addresses() or problems() change.
    std::function<void()> peers_changed;
    // `newer` is the membership of a group that has recovered without this member.
    std::function<void(const raft::Membership& newer)> given_up{};
    std::function<std::int64_t()> log_bytes{};  // for each hello
    std::function<void(const raft::MemberId& sender, const replog::RepairMessage& message,
                       std::string_view body)>
        receive_repair{};
  };

  TcpTransport(runtime::Shard& shard, Callbacks callbacks, net::FrameOptions options = {},
               Clock& clock = system_clock());
  ~TcpTransport() override;

  // Call before start(). `address` is an IP address; port 0 picks a free one. Returns the port.
  Result<std::uint16_t> listen(const std::string& address, std::uint16_t port);
  // Peers that also have a secret must prove it. Call this before start(), and again when the
  // secrets change. Connections stay open, unless there was no secret before.
  void set_secrets(Secrets secrets);
  // If set, a peer without a secret is accepted only if we have dialled it too and found none. So a
  // stranger cannot pose as a member, even while proofs are not required.
  void check_callers(bool checks) { checks_callers_ = checks; }
  // Whether every peer with a proof made its first one with one of `secrets`.
  bool do_all_prefer(const std::vector<std::string>& secrets) const;
  // Sets whether peers without a secret are rejected, including those already connected. Has no
  // effect if this member has no secrets.
  void require_proofs(bool required);
  bool requires_proofs() const { return proofs_required_; }
  // Starts handshakes with `self` as this member's hello. Connections made earlier are closed.
  void start(Hello self);
  // Closes the port and all connections. Afterwards it may only be destroyed.
  void close();

  // Sets the membership, which is empty before the group forms. Dials its members, announces it to
  // peers, and rejects peers that it rules out. `given_up`: it has recovered without this member.
  void set_members(const raft::Membership& membership, bool given_up = false);
  // A change is announced to the peers.
  void set_tier_settings(std::vector<std::int64_t> numbers);
  // Sets additional addresses to dial (raftInitialMembers while the group is not formed).
  void set_seeds(std::vector<std::string> seeds);

  void send(const raft::Member& to, const raft::Message& message,
            std::span<const io::Slice> bytes) override;
  void send_repair(const raft::MemberId& to, const replog::RepairMessage& message,
                   std::string_view bytes) override;
  void flush() override;

  const Hello& self() const { return self_; }
  std::vector<Peer> peers() const;  // newest first
  // The addresses of this member: its configured one, and those that responded with its uuid.
  const std::set<std::string>& own_addresses() const { return own_addresses_; }
  // The reason for each dialled address whose handshake was rejected, by either side.
  const std::map<std::string, std::string>& problems() const { return problems_; }
  TransportStats stats() const;

 private:
  struct Link {
    net::FrameChannel* channel = nullptr;
    std::optional<Hello> hello;
    // Measured at the peer's first hello: its wall clock minus ours, and our wall clock minus our
    // monotonic one. The former is adjusted when the peer reports that its clock was set.
    std::int64_t clock_ahead_ms = 0, own_start_ms = 0;
    bool refused = false;  // by either side
    // Digests of the first hellos sent and received. The proofs cover them.
    std::string said{}, heard{};
    std::optional<Hello> claimed{};  // the peer's hello, until its proof arrives
    bool proven = false;
    std::string preferred_secret{};  // that of the peer's first proof; empty if we lack it
  };

  void on_open(net::FrameChannel& channel) override;
  void on_frame(net::FrameChannel& channel, std::string_view header,
                std::string_view body) override;
  void on_close(net::FrameChannel& channel) override;

  // Returns the link used for sending to the member, or null.
  const Link* link_to(const raft::MemberId& to) const;
  std::string own_hello() const;
  // Resolves two peers with one uuid, which means that a store was copied. Keeps the one at the
  // member's address, or else the first. Returns false if the peer on `channel` was rejected.
  bool settle_copies(net::FrameChannel& channel, const Hello& hello);
  bool at_member_address(const net::FrameChannel& channel, const Hello& hello) const;
  // Resends our hello, even to peers that have not sent theirs: they too got the outdated one.
  void repeat_hello();
  // Peers measure our clock once per connection, so they must be told when it is set.
  void report_clock();
  void note_clock(Link& link, const Hello& hello) const;
  std::int64_t clock_ahead_ms(const Link& link) const;
  std::int64_t own_start_ms() const { return clock_.wall_ms() - clock_.steady_us() / 1000; }
  void on_hello(net::FrameChannel& channel, Hello hello);
  bool is_known_to_lack_secret(const raft::MemberId& member) const;
  void send_proof(const Link& link);
  void on_proof(net::FrameChannel& channel, const Proof& proof);
  // Accepts the identity in `hello`, which makes the connection a peer.
  void admit(net::FrameChannel& channel, Hello hello);
  void on_own_uuid(net::FrameChannel& channel, const Hello& hello);
  void on_refusal(net::FrameChannel& channel, const Refusal& refusal);
  void on_message(net::FrameChannel& channel, raft::Message message, std::string_view body);
  void on_repair(net::FrameChannel& channel, const replog::RepairMessage& message,
                 std::string_view body);
  void refuse(net::FrameChannel& channel, const Hello& hello, const std::string& reason);
  void reject_non_members();
  // `hello` is the peer's, or null if it has not arrived.
  static std::string subject_of(const net::FrameChannel& channel, const Hello* hello);
  void note_problem(const net::FrameChannel& channel, const Hello* hello,
                    const std::string& reason);
  void update_dials();
  void changed();

  runtime::Shard& shard_;
  Callbacks callbacks_;
  Clock& clock_;
  const std::int64_t first_start_ms_ = own_start_ms();
  // The own_start_ms() last sent to all peers. Empty if a full queue dropped a hello.
  std::optional<std::int64_t> reported_start_ms_ = first_start_ms_;
  std::unique_ptr<runtime::Timer> clock_timer_;
  Hello self_;
  Secrets secrets_;
  bool proofs_required_ = false, checks_callers_ = false;
  bool started_ = false, closing_ = false;
  std::vector<std::string> seeds_;
  std::set<std::string> dialled_;         // addresses that are being kept connected
  std::set<std::string> dialled_before_;  // addresses that have been connected at least once
  std::set<std::string> own_addresses_;
  std::map<std::string, std::string> problems_;
  logging::LogDeduplicator warnings_;    // for warnings about peers
  std::map<std::uint64_t, Link> links_;  // by channel id
  std::vector<std::string_view> pieces_;
  std::uint64_t dropped_ = 0, reconnects_ = 0, refused_ = 0;
  std::unique_ptr<net::FrameEndpoint> endpoint_;
};

}  // namespace gantry::raft_transport
