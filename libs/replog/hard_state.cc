// SPDX-License-Identifier: Apache-2.0
#include "replog/hard_state.h"

#include <fmt/core.h>

#include <algorithm>
#include <random>

#include "replog/file_size.h"
#include "replog/key_value_text.h"

namespace gantry::replog {
namespace {

constexpr const char* kFileBytes = "fileBytes";
constexpr char kMemberSeparator = ';';  // because a line feed ends the value

void set_members(KeyValueText& text, const char* key, const raft::Membership& membership) {
  if (membership.members.empty()) return;
  std::string lines = membership.encode();
  std::ranges::replace(lines, '\n', kMemberSeparator);
  text.set(key, std::move(lines));
}

Result<raft::Membership> get_members(const KeyValueText& text, const char* key,
                                     const std::string& path) {
  std::string lines = text.get(key);
  if (lines.empty()) return raft::Membership{};
  std::ranges::replace(lines, kMemberSeparator, '\n');
  auto members = raft::Membership::decode(lines);
  if (!members) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("{}: {}: {}", path, key, members.error().message));
  }
  return members;
}

// Also runs before a write, so that an unreadable state is never stored.
Result<void> check(const HardState& state, const std::string& where) {
  if (state.member_uuid.size() == 32 && state.term.v >= 0) return {};
  return make_error(ErrorCode::kCorrupt,
                    fmt::format("{}: memberUuid is '{}' and term is {}, expected 32 digits and a "
                                "term that is not negative",
                                where, state.member_uuid, state.term.v));
}

}  // namespace

std::string make_member_uuid() {
  std::random_device random;
  std::string text;
  for (int i = 0; i < 4; ++i) text += fmt::format("{:08x}", random());
  return text;
}

Result<std::unique_ptr<HardStateFile>> HardStateFile::open(io::FileSystem& fs,
                                                           const std::string& path,
                                                           std::int64_t file_bytes,
                                                           const std::string& new_uuid,
                                                           bool* created) {
  auto file = GANTRY_TRY(io::TwoSlotFile::open(fs, path));
  auto result = std::make_unique<HardStateFile>();
  result->file_ = std::move(file);
  *created = !result->file_->payload().has_value();
  if (*created) {
    HardState fresh;
    fresh.member_uuid = new_uuid;
    fresh.file_bytes = file_bytes;
    GANTRY_TRY(result->save(std::move(fresh)));
    return result;
  }
  const KeyValueText text = KeyValueText::parse(*result->file_->payload());
  HardState& s = result->state_;
  s.member_uuid = text.get("memberUuid");
  s.term = Term(text.get_int("term", -1));
  s.voted_for = text.get("votedFor");
  s.file_bytes = text.get_int(kFileBytes, 0);
  s.starts = text.get_int("starts", 0);
  s.recovering = text.get("recovering") == "true";
  s.formed = GANTRY_TRY(get_members(text, "formed", path));
  s.recovered = GANTRY_TRY(get_members(text, "recovered", path));
  s.given_up = text.get("givenUp") == "true";
  s.proofs_required = text.get("proofsRequired") == "true";
  s.was_standby = text.get("wasStandby") == "true";
  if (text.get("standby") == "true") {
    s.standby = {.left_era = text.get_int("leftEra", 0),
                 .truncate_at = LogPosition(text.get_int("truncateAt", -1)),
                 .is_fenced = text.get("fenced") == "true",
                 .is_installing = text.get("installing") == "true",
                 .level = static_cast<std::int32_t>(text.get_int("level", 0))};
  }
  GANTRY_TRY(check(s, path));
  if (s.file_bytes != file_bytes) {
    return make_error(
        ErrorCode::kInvalidArgument,
        fmt::format("mappedFileSizeCommitLog is {}, but this store was created with {}", file_bytes,
                    s.file_bytes));
  }
  return result;
}

std::optional<std::int64_t> stored_file_bytes(io::FileSystem& fs,
                                              const std::string& raft_directory) {
  const std::string path = raft_directory + "/hardstate";
  if (const auto there = fs.exists(path); !there || !*there) return std::nullopt;
  const auto file = io::TwoSlotFile::open(fs, path);
  if (!file || !(*file)->payload()) return std::nullopt;
  const std::int64_t bytes = KeyValueText::parse(*(*file)->payload()).get_int(kFileBytes, 0);
  return bytes > 0 ? std::optional(bytes) : std::nullopt;
}

raft::HardState HardStateFile::of_core() const {
  return {state_.term, state_.voted_for, state_.recovering, state_.recovered, state_.given_up};
}

Result<void> HardStateFile::save(HardState state) {
  GANTRY_TRY(check(state, "hard state that is to be written"));
  KeyValueText text;
  text.set("memberUuid", state.member_uuid);
  text.set("term", state.term.v);
  text.set("votedFor", state.voted_for);
  text.set(kFileBytes, state.file_bytes);
  text.set("starts", state.starts);
  text.set("recovering", state.recovering ? "true" : "false");
  set_members(text, "formed", state.formed);
  set_members(text, "recovered", state.recovered);
  if (state.given_up) text.set("givenUp", "true");
  if (state.proofs_required) text.set("proofsRequired", "true");
  if (state.was_standby) text.set("wasStandby", "true");
  if (const auto& standby = state.standby) {
    text.set("standby", "true");
    text.set("leftEra", standby->left_era);
    text.set("truncateAt", standby->truncate_at.v);
    text.set("level", std::int64_t{standby->level});
    if (standby->is_fenced) text.set("fenced", "true");
    if (standby->is_installing) text.set("installing", "true");
  }
  GANTRY_TRY(file_->write(text.text()));
  state_ = std::move(state);
  return {};
}

}  // namespace gantry::replog
