// SPDX-License-Identifier: Apache-2.0
#include "cli/standby/surplus_source.h"

#include <fmt/core.h>

#include <sstream>

#include "base/bytes.h"
#include "protocol/request_fields.h"

namespace gantry::cli {

std::map<std::int64_t, SurplusSource> surplus_sources(const client::SiteSet& set) {
  std::map<std::int64_t, SurplusSource> sources;
  for (const protocol::SiteMember& member : set.members) {
    for (const std::string& file : member.surplus_files) {
      std::int64_t fork = 0, term = 0, end = 0;
      char dash = 0;
      if (!(std::istringstream(file) >> fork >> dash >> term >> dash >> end)) continue;
      if (SurplusSource& best = sources[fork]; std::pair(term, end) > best.term_and_end)
        best = {member.address, file, {term, end}};
    }
  }
  return sources;
}

Result<void> read_surplus(Context& context, const SurplusSource& source,
                          const std::function<Result<void>(const protocol::RecordView&)>& visit) {
  std::string buffer;
  std::int64_t offset = 0;
  const auto corrupt = [&](std::string_view rest, std::string_view why) {
    return make_error(ErrorCode::kCorrupt, Cause::kDamagedLog,
                      fmt::format("surplus/{} of broker {} is corrupt at byte {}: {}", source.file,
                                  source.address, offset - std::ssize(rest), why));
  };
  while (!context.env.stop.stop_requested()) {
    const auto piece = GANTRY_TRY(
        context.broker(source.address)
            .ask(protocol::make_request(protocol::RequestCode::kReadSurplus,
                                        protocol::ReadSurplusHeader{source.file, offset})));
    if (piece.body.empty())
      return buffer.empty() ? Result<void>() : corrupt(buffer, "the file ends within a record");
    offset += std::ssize(piece.body);
    buffer += piece.body;
    std::string_view rest = buffer;
    while (rest.size() >= sizeof(std::uint32_t) &&
           rest.size() >= load_be<std::uint32_t>(rest.data())) {
      const auto record = protocol::decode_record(rest);
      if (!record) return corrupt(rest, record.error().message);
      if (!protocol::has_record_checksum(record->bytes)) return corrupt(rest, "wrong checksum");
      GANTRY_TRY(visit(*record));
      rest.remove_prefix(record->total_size);
    }
    buffer.erase(0, buffer.size() - rest.size());
  }
  return make_error(ErrorCode::kConflict, Cause::kPartlyDone, "interrupted");
}

}  // namespace gantry::cli
