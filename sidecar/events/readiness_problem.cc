// SPDX-License-Identifier: Apache-2.0
#include "sidecar/events/readiness_problem.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/not_ready.h"
#include "base/utf8.h"
#include "errors/cause.h"

namespace gantry::sidecar {
namespace {

// The broker's error text is cut to this many bytes, so that the advice that follows it fits into
// the Kubernetes Event.
constexpr std::size_t kCauseMax = 700;

constexpr std::array kPassing{reason::kStarting,   reason::kStopping, reason::kInMaintenance,
                              reason::kCatchingUp, reason::kLearner,  reason::kRegistrationPending};

struct Advice {
  std::string_view reason;
  Cause cause;
  std::string_view text;
};

constexpr auto kAdvice = std::to_array<Advice>({
    {reason::kNameServerUnresolvable, Cause::kNotRegistered,
     "Correct namesrv.addresses in the chart values (broker key namesrvAddr), or make the name "
     "resolvable in the cluster's DNS. The broker retries automatically."},
    {reason::kNameServerUnreachable, Cause::kNotRegistered,
     "Check that the NameServer pods and Service exist, that no NetworkPolicy blocks them, and "
     "that namesrv.addresses in the chart values (broker key namesrvAddr) is correct. The broker "
     "retries automatically."},
    {reason::kNameServerRefused, Cause::kNotRegistered,
     "The NameServer's log says why it rejects the broker; check that namesrv.addresses in the "
     "chart values (broker key namesrvAddr) points to a NameServer."},
    {reason::kBrokerSetNotFormed, Cause::kSetNotFormed,
     "Check why the listed members are unreachable (kubectl get pods, kubectl describe pod). A "
     "broker set forms when all of raftInitialMembers are reachable."},
    {reason::kNoLeader, Cause::kNoLeader,
     "Electing a leader needs a quorum: check that the other pods of the broker set are running "
     "and reachable (kubectl get pods). If the volumes of the missing members are permanently "
     "lost, gantry cluster recover shows what is left and how to proceed."},
    {reason::kGivenUp, Cause::kGivenUp,
     "The set was recovered without this member (gantry cluster recover): delete its volume, start "
     "it again and join it."},
    {reason::kStandbyWaiting, Cause::kSiteLink,
     "Check site.peer and site.secret in the chart values, and that the primary runs this broker "
     "set (gantry standby status). The broker retries automatically."},
    {reason::kEventLoopHangs, Cause::kNotReady,
     "Check the broker's log, that its disk responds, and that its CPU limit is high enough."},
});
constexpr std::string_view kSeeTheLog = "See the log of the broker (kubectl logs -c broker).";

// Shortens `text` at a UTF-8 character boundary and ends it with a period.
std::string sentence_of(std::string text) {
  if (text.size() > kCauseMax) text = std::string(utf8_prefix(text, kCauseMax)) + "…";
  return text + (text.ends_with('.') ? " " : ". ");
}

}  // namespace

std::optional<ReadinessProblem> find_readiness_problem(const ReadinessAnswer& answer) {
  const auto check = std::ranges::find_if(answer.failed, [](const FailedCheck& failed) {
    return std::ranges::find(kPassing, failed.reason) == kPassing.end();
  });
  if (check == answer.failed.end()) return std::nullopt;
  const auto* const advice = std::ranges::find(kAdvice, check->reason, &Advice::reason);
  const bool known = advice != kAdvice.end();
  return ReadinessProblem{
      .reason = known ? check->reason : kBrokerNotReady,
      .message = numbered(known ? advice->cause : Cause::kNotReady,
                          "The broker is not ready: " + sentence_of(check->message) +
                              std::string(known ? advice->text : kSeeTheLog))};
}

}  // namespace gantry::sidecar
