// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/remoting/request_preparer.h"

#include "access/signature.h"
#include "broker/frontend/forwarding/forwarded_fields.h"
#include "broker/frontend/remoting/ack_runs.h"
#include "broker/frontend/remoting/send_fields.h"
#include "protocol/codes.h"

namespace gantry::broker {
namespace {

// A request whose records do not fit into this buffer is encoded on the shard.
std::span<char> run_buffer() {
  constexpr std::size_t kBytes = 768U << 10;
  thread_local const auto buffer = std::make_unique_for_overwrite<char[]>(kBytes);
  return {buffer.get(), kBytes};
}

}  // namespace

RequestPreparer::RequestPreparer(std::shared_ptr<const Shared> shared, SendPreparer for_sends,
                                 const net::HostPort& peer)
    : shared_(std::move(shared)),
      sends_(std::move(for_sends)),
      born_host_(
          protocol::RecordHost::parse(peer.host, peer.port).value_or(protocol::RecordHost{})) {}

void RequestPreparer::check_signature(protocol::CommandView& request) {
  const std::string_view user = request.ext.get(access::kUser);
  if (user.empty()) return;
  const std::int64_t now_us = shared_->clock.steady_us();
  if (now_us < next_check_us_ && shared_->frequent_codes.contains(request.code)) return;
  request.proof = shared_->passwords->prove(
      user, [&](const std::string& password) { return access::is_signed_with(request, password); });
  if (request.proof != 0) next_check_us_ = now_us + shared_->passwords->session_us / 2;
}

Result<std::size_t> RequestPreparer::decode(std::span<char> frames, std::size_t first_bytes,
                                            protocol::CommandView& out) {
  using enum protocol::RequestCode;
  const protocol::RunBuilder run({frames.data(), frames.size()});
  GANTRY_TRY(protocol::decode(frames.first(first_bytes).subspan(sizeof(std::uint32_t)), out));
  if (out.is_response()) return first_bytes;
  check_signature(out);
  // A forwarded send has another born host, which only the shard can decide to trust.
  if (out.ext.find(kForwardedBornHost)) return first_bytes;
  const bool needs_each_proof = out.proof != 0 && shared_->passwords->session_us == 0;
  const std::size_t requests_max = needs_each_proof ? 1 : protocol::RunBuilder::kRequestsMax;
  const auto is = [&](protocol::RequestCode code) { return out.code == protocol::to_int(code); };
  if (is(kAckMessage))
    return run.build(out, kVaryingAckKeys, AckPreparer(), run_buffer(), requests_max);
  if (!is(kSendMessageV2) && !is(kSendBatchMessage) && !is(kSendMessage)) return first_bytes;

  auto send = read_send(out);
  if (!send) return first_bytes;
  send->born_host = born_host_;
  sends_.begin(*send);
  if (run.is_lone()) {
    const std::span<char> buffer = run_buffer();
    protocol::RunBuilder::attach_lone(
        out, buffer, sends_.prepare(*send, protocol::RunBuilder::lone_room(buffer)));
    return first_bytes;
  }
  const auto prepare = [&](const protocol::HeaderValues& values, std::string_view& body,
                           std::span<char> room) {
    send->body = body;
    const std::size_t bytes = set_varying_fields(*send, values) ? sends_.prepare(*send, room) : 0;
    body = send->body;
    return bytes;
  };
  return run.build(out, varying_send_keys(out), prepare, run_buffer(), requests_max);
}

}  // namespace gantry::broker
