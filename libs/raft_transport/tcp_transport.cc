// SPDX-License-Identifier: Apache-2.0
#include "raft_transport/tcp_transport.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <ranges>
#include <utility>

#include "logging/log.h"
#include "runtime/shard.h"

namespace gantry::raft_transport {
namespace {
constexpr Logger kLog("peer");
// Warn from this clock skew on. It exceeds connection delays, and affects store times and the
// expiry of queue locks.
constexpr std::int64_t kClocksApartMs = 5000;
// the wall and monotonic clocks are read at different instants
constexpr std::int64_t kRoundingMs = 10;
constexpr std::chrono::seconds kClockPeriod{1};

Side side_of(const net::FrameChannel& channel) {
  return channel.dialled().empty() ? Side::kListened : Side::kDialled;
}

std::string without_proof(const Hello& hello) {
  return fmt::format(
      "member {} at {} does not prove that it knows the secret of the broker set: give it the same "
      "raftSecretFile as the others, or their access control and "
      "innerClientAuthenticationCredentials",
      hello.member_uuid, hello.address);
}
}  // namespace

TcpTransport::TcpTransport(runtime::Shard& shard, Callbacks callbacks, net::FrameOptions options,
                           Clock& clock)
    : shard_(shard),
      callbacks_(std::move(callbacks)),
      clock_(clock),
      warnings_(clock),
      endpoint_(std::make_unique<net::FrameEndpoint>(shard, static_cast<net::FrameHandler&>(*this),
                                                     options)) {}

TcpTransport::~TcpTransport() { close(); }

void TcpTransport::close() {
  closing_ = true;
  clock_timer_.reset();
  endpoint_.reset();
}

Result<std::uint16_t> TcpTransport::listen(const std::string& address, std::uint16_t port) {
  return endpoint_->listen(address, port);
}

void TcpTransport::set_secrets(Secrets secrets) {
  const bool are_first = secrets_.empty() && !secrets.empty();
  secrets_ = std::move(secrets);
  if (!are_first) return;
  for (const auto& [id, link] : links_) link.channel->close("this member has a secret now");
}

bool TcpTransport::do_all_prefer(const std::vector<std::string>& secrets) const {
  return std::ranges::all_of(links_ | std::views::values, [&](const Link& link) {
    return !link.proven || std::ranges::contains(secrets, link.preferred_secret);
  });
}

void TcpTransport::require_proofs(bool required) {
  const bool before = std::exchange(proofs_required_, required && !secrets_.empty());
  if (before || !proofs_required_) return;
  std::vector<net::FrameChannel*> unproven;
  for (const auto& [id, link] : links_) {
    if (link.hello && !link.refused && !link.proven) unproven.push_back(link.channel);
  }
  for (net::FrameChannel* channel : unproven) {
    const Hello hello = *links_[channel->id()].hello;
    refuse(*channel, hello, without_proof(hello));
  }
}

void TcpTransport::start(Hello self) {
  self_ = std::move(self);
  started_ = true;
  own_addresses_.insert(self_.address);
  clock_timer_ = shard_.every(kClockPeriod, [this] { report_clock(); });
  update_dials();
}

void TcpTransport::repeat_hello() {
  const std::int64_t start_ms = own_start_ms();
  const std::string hello = own_hello();
  bool to_all = true;
  for (const auto& [id, link] : links_) to_all = link.channel->send(hello, {}) && to_all;
  reported_start_ms_ = to_all ? std::optional(start_ms) : std::nullopt;
}

void TcpTransport::report_clock() {
  if (reported_start_ms_ && std::abs(own_start_ms() - *reported_start_ms_) <= kRoundingMs) return;
  repeat_hello();
}

void TcpTransport::set_tier_settings(std::vector<std::int64_t> numbers) {
  if (numbers == self_.tier_settings) return;
  self_.tier_settings = std::move(numbers);
  if (started_) repeat_hello();
}

void TcpTransport::set_members(const raft::Membership& membership, bool given_up) {
  const bool formed = !membership.members.empty();
  if (self_.formed == formed && self_.membership == membership && self_.given_up == given_up) {
    return;
  }
  self_.formed = formed;
  self_.given_up = given_up;
  self_.membership = membership;
  if (!started_) return;
  repeat_hello();
  reject_non_members();
  update_dials();
}

// Rejects connected peers that the current membership rules out.
void TcpTransport::reject_non_members() {
  std::vector<std::pair<net::FrameChannel*, std::string>> refused;
  for (const auto& [id, link] : links_) {
    if (!link.hello || link.refused) continue;
    if (const auto fits = check_hello(self_, *link.hello); !fits) {
      refused.emplace_back(link.channel, fits.error().message);
    }
  }
  for (const auto& [channel, reason] : refused) {
    refuse(*channel, Hello(*links_[channel->id()].hello), reason);
  }
}

void TcpTransport::set_seeds(std::vector<std::string> seeds) {
  seeds_ = std::move(seeds);
  if (started_) update_dials();
}

void TcpTransport::update_dials() {
  std::set<std::string> wanted(seeds_.begin(), seeds_.end());
  for (const raft::Member& member : self_.membership.members) {
    if (member.id != self_.member_uuid) wanted.insert(member.address);
  }
  for (const std::string& own : own_addresses_) wanted.erase(own);
  for (const std::string& address : dialled_) {
    if (wanted.contains(address)) continue;
    problems_.erase(address);
    endpoint_->disconnect(address, "the address is not dialled any more");
  }
  std::erase_if(dialled_, [&](const std::string& address) { return !wanted.contains(address); });
  for (const std::string& address : wanted) {
    if (!dialled_.insert(address).second) continue;
    if (const auto done = endpoint_->connect(address); !done) {
      kLog.error("a member cannot be dialled: {}", done.error().message);
      problems_[address] = done.error().message;
    }
  }
}

void TcpTransport::changed() {
  if (!closing_ && callbacks_.peers_changed) callbacks_.peers_changed();
}

// --- sending ----------------------------------------------------------------------------------

const TcpTransport::Link* TcpTransport::link_to(const raft::MemberId& to) const {
  const auto link = std::ranges::find_if(links_.rbegin(), links_.rend(), [&](const auto& entry) {
    const Link& candidate = entry.second;
    return candidate.hello && candidate.hello->member_uuid == to && candidate.channel->open();
  });
  return link == links_.rend() ? nullptr : &link->second;
}

void TcpTransport::send(const raft::Member& to, const raft::Message& message,
                        std::span<const io::Slice> bytes) {
  const Link* link = link_to(to.id);
  if (link == nullptr) {
    ++dropped_;
    return;
  }
  pieces_.clear();
  for (const io::Slice& slice : bytes)
    pieces_.emplace_back(static_cast<const char*>(slice.data), slice.size);
  if (!link->channel->send(encode(message), pieces_)) ++dropped_;
}

void TcpTransport::send_repair(const raft::MemberId& to, const replog::RepairMessage& message,
                               std::string_view bytes) {
  const Link* link = link_to(to);
  if (link == nullptr || link->refused) return;
  if (!link->channel->send(encode(message), {&bytes, 1})) ++dropped_;
}

void TcpTransport::flush() {
  for (const auto& [id, link] : links_) link.channel->flush();
}

// --- receiving --------------------------------------------------------------------------------

void TcpTransport::on_open(net::FrameChannel& channel) {
  if (!started_) return channel.close("this member has not started yet");
  if (const std::string why = channel.refusal(); !why.empty()) {
    ++refused_;
    channel.send(encode(Refusal{why}), {});
    return channel.close("refused");
  }
  report_clock();  // so that all peers know the same clock adjustment
  const std::string hello = own_hello();
  Link& link = links_[channel.id()];
  link.channel = &channel;
  link.said = digest_of(hello);
  if (!channel.dialled().empty() && !dialled_before_.insert(channel.dialled()).second) {
    ++reconnects_;
  }
  channel.send(hello, {});
}

std::string TcpTransport::own_hello() const {
  Hello hello = self_;
  hello.clock_ms = clock_.wall_ms();
  hello.clock_set_ms = hello.clock_ms - clock_.steady_us() / 1000 - first_start_ms_;
  if (callbacks_.log_bytes) hello.log_bytes = callbacks_.log_bytes();
  hello.log_end = std::max(hello.log_end, hello.log_bytes);  // a store that began empty has grown
  if (!secrets_.empty()) hello.nonce = make_nonce();
  return encode(hello);
}

void TcpTransport::on_close(net::FrameChannel& channel) {
  const auto it = links_.find(channel.id());
  if (it == links_.end()) return;
  const std::optional<Hello> hello = std::move(it->second.hello);
  const bool refused = it->second.refused;
  links_.erase(it);
  if (!hello) return;
  // A rejection may follow an accepted hello. If none did, the peer's earlier problem is resolved.
  if (!refused) warnings_.settled(subject_of(channel, &*hello));
  kLog.info("a connection to member {} is gone address={} dialled=\"{}\"", hello->member_uuid,
            hello->address, channel.dialled());
  changed();
}

void TcpTransport::on_frame(net::FrameChannel& channel, std::string_view header,
                            std::string_view body) {
  auto decoded = decode(header, body.size());
  if (!decoded) return channel.reject(decoded.error().message);
  if (auto* hello = std::get_if<Hello>(&*decoded)) {
    std::string& heard = links_[channel.id()].heard;
    if (heard.empty()) heard = digest_of(header);
    return on_hello(channel, std::move(*hello));
  }
  if (const auto* proof = std::get_if<Proof>(&*decoded)) return on_proof(channel, *proof);
  if (const auto* refusal = std::get_if<Refusal>(&*decoded)) return on_refusal(channel, *refusal);
  if (const auto* repair = std::get_if<replog::RepairMessage>(&*decoded)) {
    return on_repair(channel, *repair, body);
  }
  on_message(channel, std::get<raft::Message>(std::move(*decoded)), body);
}

void TcpTransport::on_hello(net::FrameChannel& channel, Hello hello) {
  Link& link = links_[channel.id()];
  if (link.refused) return;
  if (secrets_.empty() || link.proven) return admit(channel, std::move(hello));
  if (!hello.nonce.empty()) {
    // Send our proof first: the peer may need it to trust a rejection that excludes it for good.
    // A caller must prove itself first, or anybody could fetch a proof and guess the password
    // behind it. It learns of its exclusion after that.
    const bool is_caller = side_of(channel) == Side::kListened;
    if (!link.claimed && !is_caller) send_proof(link);
    const bool needs_proofs = gives_up(hello, self_) || (is_caller && gives_up(self_, hello));
    if (const auto fits = check_hello(self_, hello); !fits && !needs_proofs) {
      return refuse(channel, hello, fits.error().message);
    }
    link.claimed = std::move(hello);
    return;
  }
  const bool is_doubtful = checks_callers_ && side_of(channel) == Side::kListened && !link.hello &&
                           !is_known_to_lack_secret(hello.member_uuid);
  if (proofs_required_ || is_doubtful) return refuse(channel, hello, without_proof(hello));
  admit(channel, std::move(hello));
}

bool TcpTransport::is_known_to_lack_secret(const raft::MemberId& member) const {
  return std::ranges::any_of(links_ | std::views::values, [&](const Link& link) {
    return link.hello && link.hello->member_uuid == member && !link.proven &&
           link.channel->open() && side_of(*link.channel) == Side::kDialled;
  });
}

void TcpTransport::send_proof(const Link& link) {
  const Side side = side_of(*link.channel);
  link.channel->send(encode(Proof{secrets_.prove(side, link.said, link.heard),
                                  secrets_.prove_others(side, link.said, link.heard)}),
                     {});
}

void TcpTransport::on_proof(net::FrameChannel& channel, const Proof& proof) {
  Link& link = links_[channel.id()];
  if (link.refused) return;
  if (!link.claimed || link.proven) return channel.reject("a proof that was not asked for");
  Hello hello = std::move(*link.claimed);
  link.claimed.reset();
  const Side theirs = other(side_of(channel));
  link.preferred_secret = secrets_.secret_of(proof.mac, theirs, link.said, link.heard);
  const auto is_valid = [&](const std::string& mac) {
    return secrets_.accepts(mac, theirs, link.said, link.heard);
  };
  if (link.preferred_secret.empty() &&
      std::ranges::none_of(proof.other_macs | std::views::take(Secrets::kOtherProofsMax),
                           is_valid)) {
    return refuse(channel, hello,
                  fmt::format("member {} at {} has a different secret than member {} at {}: "
                              "raftSecretFile must hold the same everywhere, or else "
                              "innerClientAuthenticationCredentials",
                              hello.member_uuid, hello.address, self_.member_uuid, self_.address));
  }
  link.proven = true;
  if (theirs == Side::kDialled) send_proof(link);
  admit(channel, std::move(hello));
}

void TcpTransport::admit(net::FrameChannel& channel, Hello hello) {
  if (const auto fits = check_hello(self_, hello); !fits) {
    // Exclusion is permanent, so accept it only from a peer that has a proof or is in this member's
    // membership.
    const bool member =
        links_[channel.id()].proven || self_.membership.find(hello.member_uuid) != nullptr;
    if (member && gives_up(hello, self_) && callbacks_.given_up) {
      callbacks_.given_up(hello.membership);
    }
    return refuse(channel, hello, fits.error().message);
  }
  if (hello.member_uuid == self_.member_uuid) return on_own_uuid(channel, hello);
  Link& link = links_[channel.id()];
  if (link.hello && link.hello->member_uuid != hello.member_uuid) {
    return channel.reject(
        fmt::format("member {} calls itself {} now", link.hello->member_uuid, hello.member_uuid));
  }
  if (!settle_copies(channel, hello)) return;
  if (!link.hello) {
    kLog.info("connected to member {} address={} dialled=\"{}\" start={} formed={} proven={}",
              hello.member_uuid, hello.address, channel.dialled(), hello.start, hello.formed,
              link.proven);
    note_clock(link, hello);
  } else {
    // Do not measure the clock again: this hello may have been queued behind a lot of data.
    link.clock_ahead_ms += hello.clock_set_ms - link.hello->clock_set_ms;
  }
  problems_.erase(channel.dialled());
  link.hello = std::move(hello);
  channel.accept_peer();
  changed();
}

bool TcpTransport::at_member_address(const net::FrameChannel& channel, const Hello& hello) const {
  if (channel.dialled().empty()) return false;
  const raft::Member* member = self_.membership.find(hello.member_uuid);
  return member == nullptr || member->address == channel.dialled();
}

bool TcpTransport::settle_copies(net::FrameChannel& channel, const Hello& hello) {
  std::vector<net::FrameChannel*> copies;
  for (const auto& [id, link] : links_) {
    if (link.channel == &channel || !link.hello || !link.channel->open()) continue;
    if (link.hello->member_uuid != hello.member_uuid || link.hello->process == hello.process)
      continue;
    if (!at_member_address(channel, hello) || at_member_address(*link.channel, *link.hello)) {
      refuse(channel, hello,
             fmt::format("{} has the uuid {} of the member that is connected from {}: one of the "
                         "two stores is a copy of the other",
                         hello.address, hello.member_uuid, link.hello->address));
      return false;
    }
    copies.push_back(link.channel);
  }
  for (net::FrameChannel* copy : copies) {
    refuse(*copy, *links_[copy->id()].hello,
           fmt::format("the member {} is at {}: the store here is a copy of it", hello.member_uuid,
                       channel.dialled()));
  }
  return true;
}

void TcpTransport::note_clock(Link& link, const Hello& hello) const {
  if (hello.clock_ms == 0) return;  // not reported
  const std::int64_t ahead_ms = std::min(hello.clock_ms, kClockMsMax) - clock_.wall_ms();
  link.clock_ahead_ms = ahead_ms;
  link.own_start_ms = own_start_ms();
  if (std::abs(ahead_ms) < kClocksApartMs) return;
  kLog.warn("the clock of member {} at {} is {} ms {} this one's: messages get the leader's time",
            hello.member_uuid, hello.address, std::abs(ahead_ms),
            ahead_ms > 0 ? "ahead of" : "behind");
}

std::int64_t TcpTransport::clock_ahead_ms(const Link& link) const {
  if (link.own_start_ms == 0) return 0;  // the peer has not reported its clock
  const std::int64_t set_ms = own_start_ms() - link.own_start_ms;
  return std::abs(set_ms) <= kRoundingMs ? link.clock_ahead_ms : link.clock_ahead_ms - set_ms;
}

// Either this member has dialled itself under another name, or somebody copied its store.
void TcpTransport::on_own_uuid(net::FrameChannel& channel, const Hello& hello) {
  if (hello.address != self_.address) {
    return refuse(channel, hello,
                  fmt::format("{} has the uuid {} of the member at {}: one of the two stores is a "
                              "copy of the other",
                              hello.address, hello.member_uuid, self_.address));
  }
  const std::string dialled = channel.dialled();
  channel.close("this member itself");
  if (dialled.empty() || !own_addresses_.insert(dialled).second) return;
  update_dials();
  changed();
}

void TcpTransport::on_refusal(net::FrameChannel& channel, const Refusal& refusal) {
  Link& link = links_[channel.id()];
  link.refused = true;
  note_problem(channel, link.hello ? &*link.hello : nullptr,
               "refused by the peer: " + refusal.reason);
  channel.close("refused by the peer");
}

void TcpTransport::on_message(net::FrameChannel& channel, raft::Message message,
                              std::string_view body) {
  const Link& link = links_[channel.id()];
  if (link.refused) return;
  if (!link.hello) return channel.reject("a message before the hello");
  if (message.from != link.hello->member_uuid || message.to != self_.member_uuid) {
    return channel.reject(fmt::format("a message from {} to {} between {} and {}", message.from,
                                      message.to, link.hello->member_uuid, self_.member_uuid));
  }
  if (callbacks_.receive) callbacks_.receive(std::move(message), body);
}

void TcpTransport::on_repair(net::FrameChannel& channel, const replog::RepairMessage& message,
                             std::string_view body) {
  const Link& link = links_[channel.id()];
  if (link.refused) return;
  if (!link.hello) return channel.reject("a message before the hello");
  if (callbacks_.receive_repair) callbacks_.receive_repair(link.hello->member_uuid, message, body);
}

void TcpTransport::refuse(net::FrameChannel& channel, const Hello& hello,
                          const std::string& reason) {
  ++refused_;
  links_[channel.id()].refused = true;
  channel.send(encode(Refusal{reason}), {});
  note_problem(channel, &hello, reason);
  channel.close("refused");
}

// Identifies the peer for deduplicating warnings. An incoming connection has a new port each time,
// and its host may be a gateway, so the identity in its hello is preferred.
std::string TcpTransport::subject_of(const net::FrameChannel& channel, const Hello* hello) {
  if (!channel.dialled().empty()) return "dialled " + channel.dialled();
  return hello != nullptr ? fmt::format("member {} {}", hello->member_uuid, hello->address)
                          : "host " + channel.peer().host;
}

// A rejected peer reconnects every few seconds, so only a new reason is logged.
void TcpTransport::note_problem(const net::FrameChannel& channel, const Hello* hello,
                                const std::string& reason) {
  const std::string& dialled = channel.dialled();
  const bool news = warnings_.is_new(subject_of(channel, hello), reason);
  if (dialled.empty()) {
    if (!news) return;
    kLog.warn("an incoming peer connection was rejected peer={} member={} address={} reason=\"{}\"",
              channel.peer().text(), hello != nullptr ? hello->member_uuid : "unknown",
              hello != nullptr ? hello->address : "unknown", reason);
    return;
  }
  if (news) {
    kLog.warn("an outgoing peer connection was rejected address={} peer={} reason=\"{}\"", dialled,
              channel.peer().text(), reason);
  }
  std::string& known = problems_[dialled];
  if (known == reason) return;
  known = reason;
  changed();
}

// --- queries ----------------------------------------------------------------------------------

std::vector<Peer> TcpTransport::peers() const {
  std::vector<Peer> result;
  for (auto it = links_.rbegin(); it != links_.rend(); ++it) {
    const Link& link = it->second;
    if (link.hello && link.channel->open())
      result.push_back({*link.hello, link.channel->dialled(), clock_ahead_ms(link), link.proven});
  }
  return result;
}

TransportStats TcpTransport::stats() const {
  const net::FrameStats frames = endpoint_->stats();
  std::set<std::string_view> members;
  for (const auto& [id, link] : links_) {
    if (link.hello) members.insert(link.hello->member_uuid);
  }
  TransportStats stats;
  stats.connected_peers = members.size();
  stats.bytes_in = frames.bytes_in;
  stats.bytes_out = frames.bytes_out;
  stats.dropped_messages = dropped_;
  stats.reconnects = reconnects_;
  stats.refused = refused_;
  stats.protocol_errors = frames.protocol_errors;
  return stats;
}

}  // namespace gantry::raft_transport
