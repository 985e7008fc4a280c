// SPDX-License-Identifier: Apache-2.0
#include "backup/source.h"

#include "base/crc32.h"
#include "client/answer.h"
#include "protocol/backup_headers.h"
#include "protocol/request_fields.h"

namespace gantry::backup {
namespace {

using protocol::RequestCode;

constexpr int kAttempts = 20;
constexpr std::chrono::milliseconds kPause{500};

}  // namespace

Result<protocol::Command> Source::ask(const protocol::Command& request) {
  for (int attempt = 1;; ++attempt) {
    auto answer = connections_.call(address_, request);
    if (!answer || answer->code == 0) return answer;
    if (!client::has_code(*answer, protocol::ResponseCode::kSystemBusy) || attempt == kAttempts ||
        !pause_(kPause)) {
      return std::unexpected(client::error_of(*answer, address_));
    }
  }
}

Result<void> Source::take(const protocol::Command& answer, std::string_view field,
                          std::int64_t& number) const {
  number = GANTRY_TRY(client::int_field(answer, field, address_));
  return {};
}

Result<Source::Extent> Source::extent() {
  const auto answer =
      GANTRY_TRY(ask(make_request(RequestCode::kReadLog, protocol::ReadLogHeader{})));
  Extent extent;
  GANTRY_TRY(take(answer, "begin", extent.begin));
  GANTRY_TRY(take(answer, "end", extent.end));
  GANTRY_TRY(take(answer, "fileBytes", extent.file_bytes));
  GANTRY_TRY(take(answer, "ownFrom", extent.own_from));
  extent.set = answer.find("brokerName").value_or("");
  auto terms = GANTRY_TRY(lineage::decode_terms(answer.find("terms").value_or("")));
  const auto membership = raft::Membership::decode(answer.find("membership").value_or(""));
  extent.lineage = lineage::lineage_of(membership.value_or(raft::Membership()), std::move(terms),
                                       LogPosition(extent.end));
  if (extent.file_bytes > 0 && extent.begin >= 0) return extent;
  return make_error(ErrorCode::kCorrupt, address_ + " describes a log that cannot exist");
}

Result<std::string> Source::read_log(std::int64_t position, std::int64_t bytes) {
  auto answer = GANTRY_TRY(
      ask(make_request(RequestCode::kReadLog, protocol::ReadLogHeader{position, bytes})));
  if (std::ssize(answer.body) == bytes) return std::move(answer.body);
  return make_error(ErrorCode::kCorrupt,
                    address_ + " sent a different number of bytes than requested");
}

Result<std::string> Source::read_segment(const std::string& object, std::int64_t at,
                                         std::int64_t bytes) {
  std::string all;
  for (std::int64_t done = 0; done < bytes; done += protocol::kBackupPieceBytes) {
    const auto answer = GANTRY_TRY(ask(
        make_request(RequestCode::kReadSegment,
                     protocol::ReadSegmentHeader{
                         object, at + done, std::min(bytes - done, protocol::kBackupPieceBytes)})));
    all += answer.body;
  }
  return all;
}

Result<Source::State> Source::read_state() {
  State state;
  state.end = protocol::ReadStateHeader().end;
  std::int64_t bytes = 0;
  std::int64_t checksum = 0;
  do {
    const auto answer = GANTRY_TRY(
        ask(make_request(RequestCode::kReadState,
                         protocol::ReadStateHeader{state.end, std::ssize(state.snapshot)})));
    if (answer.body.empty())
      return make_error(ErrorCode::kCorrupt, address_ + " sends no snapshot");
    GANTRY_TRY(take(answer, "begin", state.begin));
    GANTRY_TRY(take(answer, "end", state.end));
    GANTRY_TRY(take(answer, "term", state.term));
    GANTRY_TRY(take(answer, "bytes", bytes));
    state.membership = answer.find("membership").value_or("");
    state.terms = answer.find("terms").value_or("");
    state.has_segments = answer.find("segments").value_or("0") != "0";
    GANTRY_TRY(take(answer, "checksum", checksum));
    state.snapshot += answer.body;
  } while (std::ssize(state.snapshot) < bytes);
  if (checksum != crc32(state.snapshot))
    return make_error(ErrorCode::kCorrupt, "the snapshot of " + address_ + " has a wrong checksum");
  return state;
}

}  // namespace gantry::backup
