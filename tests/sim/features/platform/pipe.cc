// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/platform/pipe.h"

#include <map>
#include <set>

namespace gantry::featuresim {

namespace {

constexpr std::int64_t kRetransmitMs = 200, kDialTimeoutMs = 3000, kProxyTimeoutMs = 1000;

struct Port {
  Process& process;
  Pipe::Opened accepted;
};

std::map<std::string, std::weak_ptr<Port>> ports;
std::set<std::pair<std::string, std::string>> cut_links;
std::vector<std::shared_ptr<Pipe>> pipes;
std::set<const Pipe*> stalled_pipes;
std::int64_t latency_max_us = 500;

}  // namespace

void cut_link(const std::string& from, const std::string& to) { cut_links.emplace(from, to); }
void set_latency_max_us(std::int64_t us) { latency_max_us = us; }

void stall_connections(const std::string& from, const std::string& to) {
  for (const auto& pipe : pipes) {
    if (pipe->local.host == from && pipe->peer.host == to) stalled_pipes.insert(pipe.get());
  }
}

void heal_links() {
  cut_links.clear();
  stalled_pipes.clear();
}

void reset_connections(const std::string& ip) {
  for (const auto& pipe : pipes) {
    if (pipe->local.host != ip) continue;
    std::erase_if(pipe->outbox_, [](const auto& segment) { return segment.has_value(); });
    pipe->close();
  }
}

std::shared_ptr<void> Pipe::listen(Process& process, std::uint16_t port, Opened accepted) {
  auto listening = std::make_shared<Port>(Port{process, std::move(accepted)});
  ports[net::HostPort{process.ip, port}.text()] = listening;
  return listening;
}

void Pipe::dial(Process& process, const std::string& address, Opened opened) {
  const net::HostPort target = net::parse_host_port(address).value_or(net::HostPort());
  const bool is_cut = cut_links.contains({process.ip, target.host}) ||
                      cut_links.contains({target.host, process.ip});
  const std::int64_t delay_us =
      is_cut ? 1000 * kDialTimeoutMs : 50 + world().random(2 * latency_max_us);
  world().at(delay_us, [&process, target, is_cut, opened = std::move(opened)] {
    const auto port = ports[target.text()].lock();
    std::shared_ptr<Pipe> near;
    if (port && !is_cut && process.loop.alive()) {
      const net::HostPort own{process.ip,
                              static_cast<std::uint16_t>(20'000 + pipes.size() % 40'000)};
      near = pipes.emplace_back(std::make_shared<Pipe>(process, own, target));
      near->other_ = pipes.emplace_back(std::make_shared<Pipe>(port->process, target, own));
      near->other_->other_ = near;
      port->process.loop.post([weak = std::weak_ptr(port), far = near->other_] {
        weak.expired() ? far->abandon() : weak.lock()->accepted(far);
      });
    }
    process.loop.post([opened, near] { opened(near); });
  });
}

Pipe::Pipe(Process& process, net::HostPort own, net::HostPort other)
    : local(std::move(own)), peer(std::move(other)), process_(process), random_(world().seed()) {}

void Pipe::write(std::string bytes) {
  if (is_open_ && process_.loop.alive() && !bytes.empty()) queue(std::move(bytes));
}

void Pipe::close() {
  if (!std::exchange(is_open_, false)) return;
  queue(std::nullopt);
  process_.loop.post([this] {
    if (!is_abandoned_ && on_closed) on_closed();
  });
}

void Pipe::abandon() {
  is_abandoned_ = true;
  close();
}

void Pipe::queue(Segment segment) {
  outbox_.push_back(std::move(segment));
  if (outbox_.size() > 1) return;
  world().at(20 + static_cast<std::int64_t>(random_()) % latency_max_us, [this] { transmit(0); });
}

void Pipe::transmit(std::int64_t stuck_ms) {
  const bool is_stalled = stalled_pipes.contains(this);
  if (is_stalled && stuck_ms > kProxyTimeoutMs) close();
  if (is_stalled || (!cut_links.empty() && cut_links.contains({local.host, peer.host}))) {
    if (stuck_ms > silence_max_ms) {
      close();
      outbox_ = {std::nullopt};
    }
    const std::int64_t pause_ms = kRetransmitMs + static_cast<std::int64_t>(random_() % 800);
    return world().at(1000 * pause_ms, [=, this] { transmit(stuck_ms + pause_ms); });
  }
  std::ranges::move(outbox_, std::back_inserter(other_->inbox_));
  outbox_.clear();
  other_->process_.loop.post([this] { other_->receive(); });
}

void Pipe::receive() {
  // A pause can let data overtake the task that takes the connection.
  if (is_open_ && !on_data) return process_.loop.post([this] { receive(); });
  for (; !inbox_.empty(); inbox_.pop_front()) {
    Segment& segment = inbox_.front();
    if (is_open_) segment ? on_data(*segment) : close();
  }
}

}  // namespace gantry::featuresim
