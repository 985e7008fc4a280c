// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kNoLeader, "The broker set has no leader here",
     "The leader is changing, which takes about a second, or a majority of the members is away.",
     "Try again. If it lasts, `gantry cluster status` shows which members must come back.",
     "operations/runbooks.md#gantrynoleader"},
    {Cause::kNotServing, "The server is not serving at the moment",
     "It is starting, stopping or in maintenance.",
     "Try again. If it lasts, ask the server's HTTP port for /readyz?verbose.",
     "operations/members.md#restarting-one-member-at-a-time"},
    {Cause::kUnreachable, "A server cannot be reached",
     "It does not run, its address is wrong, the network is in the way, or only one side expects "
     "TLS.",
     "Check the address in the message from where the client runs. Brokers give `brokerIP1` to "
     "clients as their address.",
     "operations/outside.md"},
    {Cause::kNoBroker, "The broker or member is unknown",
     "The name is misspelled, or the broker has not registered at this NameServer.",
     "Compare the name with `gantry cluster` or `gantry cluster members`, and check `namesrvAddr` "
     "of the broker."},
    {Cause::kOldMember, "A member runs an older release",
     "A broker set uses a new feature only when all its members have said that they support it.",
     "Finish the upgrade, and start or remove members that are away. `gantry cluster members` "
     "lists them.",
     "operations/members.md"},
    {Cause::kChangeRefused, "The broker set refuses the change",
     "The change would endanger the majority or the log, or another change is still under way.",
     "Do what the message says, and repeat the command. `gantry cluster members` shows the current "
     "state.",
     "operations/members.md"},
    {Cause::kChangePending, "The change of the broker set is not finished",
     "A member is not connected or is still catching up, or the change is not committed yet.",
     "Check with `gantry cluster members` that all members run. It is safe to ask for the same "
     "change again.",
     "operations/members.md"},
    {Cause::kNotRecovered, "The broker set is not recovered",
     "Recovery loses data, so it is refused while the set could go on without it, or while the "
     "surviving members do not agree.",
     "Start every member that still has its store, and look at `gantry cluster status`.",
     "operations/members.md#when-a-majority-is-lost"},
    {Cause::kMemberBehind, "A member is away or behind",
     "The set still serves, but it can lose fewer further members.",
     "Bring the member back before you restart another one. `gantry cluster members` shows its "
     "lag.",
     "operations/runbooks.md#gantrymembermissing"},
    {Cause::kSetNotFormed, "The broker set has not formed",
     "A new set forms only when all members in `raftInitialMembers` answer.",
     "Find out why the members in the message do not run or cannot be reached.",
     "operations/members.md#forming-a-set-from-empty-stores"},
    {Cause::kGivenUp, "The set has gone on without this member",
     "The set was recovered while this member was away, so their logs no longer match.",
     "Save what you need from the member's store, because it may hold messages that the set has "
     "lost. Then let it join with an empty store.",
     "operations/members.md#when-a-majority-is-lost"},
    {Cause::kNotRegistered, "The broker cannot register at a NameServer",
     "The name in `namesrvAddr` is unknown, nothing answers there, or the NameServer refuses the "
     "broker.",
     "Check that `namesrvAddr` leads to the `listenPort` of a NameServer, and read that server's "
     "log. The broker keeps trying."},
    {Cause::kNotReady, "The broker is not ready",
     "Its event loop hangs, or it gives a reason that the sidecar does not know.",
     "Read the broker's log, and check its disk and its CPU limit.",
     "operations/kubernetes.md#when-something-is-wrong"},
});

}  // namespace

Section cluster_section() { return {"Brokers and their sets", kRows}; }

}  // namespace gantry::errors
