// SPDX-License-Identifier: Apache-2.0
#include "cli/cluster/catch_up.h"

#include <fmt/core.h>

#include <chrono>
#include <optional>
#include <utility>

#include "cli/common/progress.h"
#include "cli/common/text.h"

namespace gantry::cli {
namespace {

using std::chrono::steady_clock;

// Tracks the learner's progress as the leader reports it, and when it last changed.
class Watch {
 public:
  Watch(Context& context, const BrokerSet& set, std::string uuid)
      : context_(context), set_(set), uuid_(std::move(uuid)), progress_(context.env) {}

  // Whether the learner has received anything within --timeout.
  bool moves() {
    look();
    return steady_clock::now() - since_ < std::chrono::milliseconds(context_.options.timeout_ms);
  }

  Failure gave_up(const Failure& last) {
    progress_.clear();
    const bool answers = seen_ && seen_->answers;
    return {answers ? ExitCode::kFailed : ExitCode::kUnreachable, Cause::kChangePending,
            fmt::format("the new member has received nothing for {}, {}: {}",
                        format_age(context_.options.timeout_ms), missing(), last.message),
            fmt::format("It is a learner and {}. Run the same command again to resume.",
                        answers ? "continues to catch up"
                                : "does not respond to the leader: check that it is running")};
  }

 private:
  void look() {
    const auto view = set_.view();
    if (!view) return;
    const auto member = find_member(*view, uuid_);
    if (!member || !member->lag_bytes) return;
    if (!seen_ || seen_->written != member->written ||
        seen_->snapshot_received != member->snapshot_received || seen_->state != member->state) {
      since_ = steady_clock::now();
    }
    seen_ = *member;
    if (progress_.due()) progress_.update(fmt::format("catching up: {}", missing()));
  }

  std::string missing() const {
    if (!seen_) return "the leader does not report how much is missing";
    if (seen_->state == "snapshot") {
      return fmt::format("receiving a snapshot, {} so far",
                         format_bytes(static_cast<double>(seen_->snapshot_received)));
    }
    return fmt::format("{} are missing", format_bytes(static_cast<double>(*seen_->lag_bytes)));
  }

  Context& context_;
  const BrokerSet& set_;
  const std::string uuid_;
  Progress progress_;
  std::optional<SetMember> seen_;
  steady_clock::time_point since_ = steady_clock::now();
};

}  // namespace

Outcome promote_when_caught_up(Context& context, const BrokerSet& set, const SetMember& member) {
  Watch watch(context, set, member.uuid);
  bool moves = true;
  const auto promoted = set.ask_while([&] { return moves = watch.moves(); }, "POST",
                                      "/v1/members/" + member.uuid + "/promote");
  if (promoted) return {};
  return std::unexpected(moves ? promoted.error() : watch.gave_up(promoted.error()));
}

}  // namespace gantry::cli
