// SPDX-License-Identifier: Apache-2.0
#include "kube/watch_reader.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "json/fields.h"
#include "json/parse.h"

namespace gantry::kube {
namespace {

using Json = nlohmann::json;

std::unexpected<Error> no_event(std::string_view what) {
  return make_error(ErrorCode::kCorrupt, "invalid watch event: " + std::string(what));
}

Result<WatchEvent> parse_event(std::string_view line) {
  const Json json = parse_json(line);
  const std::string type = text_at(json, "/type");
  const auto about = json.find("object");
  if (about == json.end()) return no_event("a line without an object");
  if (type == "ERROR") {
    return WatchEvent{.type = WatchEvent::Type::kError,
                      .http_status = static_cast<int>(number_at(*about, "/code").value_or(0)),
                      .status = parse_status(about->dump())};
  }
  if (type == "BOOKMARK") {
    WatchEvent event{.type = WatchEvent::Type::kMark};
    event.object.version = text_at(*about, "/metadata/resourceVersion");
    if (event.object.version.empty()) return no_event("a bookmark without a version");
    return event;
  }
  const bool put = type == "ADDED" || type == "MODIFIED";
  if (!put && type != "DELETED") return no_event("type \"" + type + "\"");
  auto object = GANTRY_TRY(to_object(*about));
  return WatchEvent{.type = put ? WatchEvent::Type::kPut : WatchEvent::Type::kDeleted,
                    .object = std::move(object)};
}

}  // namespace

Result<std::vector<WatchEvent>> WatchReader::take(std::string_view piece) {
  std::vector<WatchEvent> events;
  for (;;) {
    const std::size_t end = piece.find('\n');
    line_ += piece.substr(0, end);
    if (line_.size() > line_max_) return no_event("a line that is too long");
    if (end == std::string_view::npos) return events;
    piece.remove_prefix(end + 1);
    const std::string line = std::exchange(line_, {});
    if (line.empty()) continue;
    events.push_back(GANTRY_TRY(parse_event(line)));
  }
}

}  // namespace gantry::kube
