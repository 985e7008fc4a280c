// SPDX-License-Identifier: Apache-2.0
// Simulated TCP. Writes arrive whole and in order. A partition delays them until it heals, even if
// the sender has closed the connection meanwhile.
#pragma once

#include <deque>
#include <optional>
#include <random>

#include "net/connection.h"
#include "tests/sim/features/platform/process.h"

namespace gantry::featuresim {

// One end of a connection.
class Pipe : public std::enable_shared_from_this<Pipe> {
 public:
  using Opened = std::function<void(std::shared_ptr<Pipe>)>;

  // Listens until the result is destroyed.
  static std::shared_ptr<void> listen(Process& process, std::uint16_t port, Opened accepted);
  // `opened` gets null if the connection is refused or times out.
  static void dial(Process& process, const std::string& address, Opened opened);

  Pipe(Process& process, net::HostPort own, net::HostPort other);
  void write(std::string bytes);
  // on_closed follows in a later task.
  void close();
  bool is_open() const { return is_open_; }
  // For an owner that goes away: closes, and calls nothing any more.
  void abandon();

  const net::HostPort local, peer;
  std::function<void(std::string&)> on_data;
  std::function<void()> on_closed;
  std::int64_t silence_max_ms = 15 * kMinute;  // then the kernel gives up retransmitting

 private:
  friend void reset_connections(const std::string& ip);
  using Segment = std::optional<std::string>;  // nullopt: the end

  void queue(Segment segment);
  void transmit(std::int64_t stuck_ms);
  void receive();

  Process& process_;
  std::shared_ptr<Pipe> other_;
  std::deque<Segment> outbox_, inbox_;
  std::minstd_rand random_;
  bool is_open_ = true, is_abandoned_ = false;
};

// Packets from one machine to the other are dropped.
void cut_link(const std::string& from, const std::string& to);
// Models a proxy that stalls. The sender's open connections time out, but the written
// bytes still arrive when the links heal. New connections work, so they overtake those bytes.
void stall_connections(const std::string& from, const std::string& to);
void heal_links();
void set_latency_max_us(std::int64_t us);
// Closes all connections of the machine, and drops what they have not transmitted.
void reset_connections(const std::string& ip);

}  // namespace gantry::featuresim
