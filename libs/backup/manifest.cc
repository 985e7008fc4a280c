// SPDX-License-Identifier: Apache-2.0
#include "backup/manifest.h"

#include <fmt/core.h>

#include "base/crc32.h"
#include "protocol/backup_headers.h"
#include "protocol/body_codec.h"
#include "state/state_machine.h"

namespace gantry::backup {
namespace {

bool is_whole(const Manifest& manifest) {
  constexpr std::int64_t kNumberMax = std::int64_t{1} << 60;
  const std::int64_t file_bytes = manifest.file_bytes;
  if (!lineage::decode_terms(manifest.terms.value_or(""))) return false;
  if (file_bytes <= 0 || manifest.log.empty() || manifest.term < 0 || manifest.term > kNumberMax)
    return false;
  std::int64_t at = manifest.log.front().position;
  if (at < 0 || at > kNumberMax || at % file_bytes != 0) return false;
  for (const Piece& piece : manifest.log) {
    if (piece.position != at || piece.bytes <= 0 ||
        piece.bytes > std::min(protocol::kBackupPieceBytes, file_bytes - at % file_bytes))
      return false;
    at = piece.end();
  }
  return at == manifest.state.position;
}

}  // namespace

template <class F, protocol::Is<Piece> T>
void describe(F& f, T& t) {
  f("position", t.position);
  f("bytes", t.bytes);
  f("crc", t.crc);
}

template <class F, protocol::Is<Earlier> T>
void describe(F& f, T& t) {
  f("records", t.records);
  f("dedupFrom", t.dedup_from);
  f("queueEnds", t.queue_ends);
}

template <class F, protocol::Is<Manifest> T>
void describe(F& f, T& t) {
  f("format", t.format);
  f("madeMs", t.made_ms);
  f("fileBytes", t.file_bytes);
  f("damaged", t.is_damaged);
  f("term", t.term);
  f("membership", t.membership);
  f("state", t.state);
  f("log", t.log);
  f("earlier", t.earlier);
  f("segments", t.segments);
  f("tierPlace", t.tier_place);
  f("terms", t.terms);
  f("localOnly", t.is_local_only);
}

Piece Piece::of(std::int64_t position, std::string_view content) {
  return {position, std::ssize(content), crc32(content)};
}

std::string Piece::name() const { return fmt::format("{:020}-{}-{:08x}", position, bytes, crc); }

Result<std::string> Piece::read(Archive& archive) const {
  auto content = archive.get(name());
  if (!content || of(position, *content) == *this) return content;
  return make_error(
      ErrorCode::kCorrupt,
      fmt::format("the object {} of the backup is corrupt: its size or checksum is wrong", name()));
}

lineage::Lineage Manifest::lineage() const {
  return lineage::lineage_of(
      raft::Membership::decode(membership).value_or(raft::Membership()),
      lineage::decode_terms(terms.value_or("")).value_or(std::vector<lineage::TermBegin>()),
      LogPosition(state.position));
}

lineage::Lineage read_lineage(Archive& archive, const Manifest& manifest) {
  lineage::Lineage found = manifest.lineage();
  if (manifest.terms) return found;
  state::StateMachine state;
  const auto snapshot = manifest.state.read(archive);
  if (!snapshot || !state.load_snapshot(*snapshot)) return found;
  for (const state::Epoch& epoch : state.epochs().all())
    found.terms.push_back({epoch.term, epoch.start});
  return found;
}

std::vector<Piece> Manifest::pieces() const {
  std::vector<Piece> all = log;
  all.push_back(state);
  if (!earlier) return all;
  all.push_back(earlier->queue_ends);
  all.insert(all.end(), earlier->records.begin(), earlier->records.end());
  return all;
}

Result<Manifest> Manifest::read(Archive& archive, const std::string& name) {
  const auto text = GANTRY_TRY(archive.get(name));
  auto manifest = protocol::decode_body<Manifest>(name, text);
  if (manifest && manifest->format != (manifest->earlier ? kFormatWithEarlier : 1)) {
    return make_error(
        ErrorCode::kUnsupported,
        fmt::format("{} has format {}, which needs a newer release", name, manifest->format));
  }
  if (!manifest || is_whole(*manifest)) return manifest;
  return make_error(ErrorCode::kCorrupt,
                    fmt::format("{} is corrupt: its pieces do not form a complete log", name));
}

Result<void> Manifest::write(Archive& archive, const std::string& name) const {
  if (is_whole(*this)) return archive.put(name, protocol::encode_body(*this));
  return make_error(ErrorCode::kCorrupt,
                    "the data that the member sent does not form a complete log");
}

}  // namespace gantry::backup
