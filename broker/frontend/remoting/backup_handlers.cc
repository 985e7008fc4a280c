// SPDX-License-Identifier: Apache-2.0
// Handles the requests with which a backup reads the log, the state and the segments.
#include <array>

#include "broker/control/admin/backup_source.h"
#include "broker/frontend/remoting/requests.h"
#include "protocol/backup_headers.h"
#include "storage/own_lineage.h"

namespace gantry::broker {
namespace {

using protocol::Command;
using protocol::RequestCode;

void on_read_log(RemotingContext& context, Exchange& exchange,
                 const protocol::ReadLogHeader& header) {
  const auto answer = [&context, late = exchange.late()](Result<std::string> bytes,
                                                         const std::string& terms = {}) {
    if (!bytes) return late.reply(remoting::error_response(bytes.error()));
    const replog::Log& log = context.storage.log();
    late.reply(body_response(*std::move(bytes))
                   .with("begin", context.backups.begin().v)
                   .with("end", log.committed().v)
                   .with("fileBytes", log.file_bytes())
                   .with("ownFrom", context.backups.own_from().v)
                   .with("terms", terms)
                   .with("brokerName", context.config.broker_name)
                   .with("membership", context.storage.raft().committed_membership().encode()));
  };
  if (header.bytes == 0)
    return answer(std::string(), lineage::encode_terms(storage::known_terms(context.storage)));
  context.backups.read_log(LogPosition(header.position), header.bytes, answer);
}

Result<Command> on_read_state(RemotingContext& context, Exchange& /*exchange*/,
                              const protocol::ReadStateHeader& header) {
  const auto found =
      GANTRY_TRY(header.end < 0 ? context.backups.take_snapshot()
                                : context.backups.find_snapshot(LogPosition(header.end)));
  const auto& [begin, end, term, membership, terms, body, segments] = *found;
  if (header.offset < 0 || header.offset > body.size())
    return make_error(ErrorCode::kInvalidArgument, "the offset is outside the snapshot");
  auto piece = GANTRY_TRY(body.read(header.offset, protocol::kBackupPieceBytes));
  return body_response(std::move(piece))
      .with("begin", begin.v)
      .with("end", end.v)
      .with("bytes", body.size())
      .with("checksum", std::int64_t{body.checksum()})
      .with("segments", segments)
      .with("term", term.v)
      .with("terms", terms)
      .with("membership", membership);
}

void on_read_segment(RemotingContext& context, Exchange& exchange,
                     const protocol::ReadSegmentHeader& header) {
  context.backups.read_segment(std::string(header.object), header.at, header.bytes,
                               [late = exchange.late()](Result<std::string> bytes) {
                                 late.reply(bytes ? body_response(*std::move(bytes))
                                                  : remoting::error_response(bytes.error()));
                               });
}

// Only super users may read the CommitLog and the state, which contain passwords. Requests marked
// `frequent` are not audited, so a backup does not write an audit line for each piece it reads.
constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kReadLog,
     typed<on_read_log>,
     {.frequent = true, .needs = needs::only_super_users}},
    {RequestCode::kReadState, typed<on_read_state>, anybody_serves(needs::only_super_users)},
    {RequestCode::kReadSegment,
     typed<on_read_segment>,
     {.frequent = true, .needs = needs::only_super_users}},
});

}  // namespace

std::span<const Row> backup_requests() { return kRows; }

}  // namespace gantry::broker
