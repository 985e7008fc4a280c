// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/sites.h"

#include "protocol/request_fields.h"
#include "replog/log_repair.h"
#include "tests/sim/features/clients/remoting.h"
#include "tests/sim/features/platform/pipe.h"
#include "tests/sim/features/run.h"

namespace gantry::featuresim {
namespace {

// Returns the error, or an empty text.
std::string change_site(const std::deque<Member>& site, const protocol::ChangeSiteHeader& wanted) {
  static RemotingSession session("sites", "admin");
  const auto front = std::ranges::find_if(
      site, [](const Member& member) { return member.is_up() && member.site_status().is_front; });
  if (front == site.end()) return "the site has no front";
  const auto response = session.call_at(front->ip + ":10911",
                                        make_request(protocol::RequestCode::kChangeSite, wanted));
  return response.code == 0 ? "" : response.remark.value_or("rejected");
}

bool all_are(const std::deque<Member>& site, protocol::SiteState state) {
  return std::ranges::all_of(
      site, [&](const Member& member) { return member.site_status().state == state; });
}

// Repeats the command at `site`, as the command line does.
void change_until(const std::deque<Member>& site, const protocol::ChangeSiteHeader& wanted,
                  const auto& is_done) {
  std::string error;
  for (const std::int64_t end_ms = now_ms() + 2 * kMinute; now_ms() < end_ms; sleep_ms(300)) {
    error = change_site(site, wanted);
    if (is_done(error)) return;
  }
  for (const Member& member : site) error += "\n" + member.site_status().to_json();
  violate("availability", fmt::format("the {} does not finish: {}", wanted.action, error));
}

void compare_logs(const Member& primary, const Member& standby) {
  const replog::Log &ours = primary.storage().log(), &theirs = standby.storage().log();
  const LogPosition end = std::min(ours.committed(), theirs.committed());
  for (LogPosition at = std::max(ours.begin(), theirs.begin()); at < end; at += ours.file_bytes()) {
    std::string original(static_cast<std::size_t>(std::min(end - at, ours.file_bytes())), '\0'),
        copy = original;
    if (!ours.peek(at, original) || !theirs.peek(at, copy) ||
        (original != copy && !has(kCorruption)))
      violate("standby", fmt::format("the log of {} differs in the file at {}", standby.ip, at.v));
  }
}

std::string state_of(const Member& member) {
  member.storage().advance_state();
  return member.storage().state().serialize_snapshot();
}

// The primary must name the setting, and refuse the switch for it.
void check_not_ready(Cluster& cluster, const protocol::ChangeSiteHeader& wanted,
                     std::string_view setting) {
  const auto is_named = [&] {
    return cluster.leader() != nullptr &&
           std::ranges::count(cluster.leader()->site_status().differences, setting,
                              &protocol::SiteDifference::setting) > 0;
  };
  if (!wait_until(is_named, kMinute))
    violate("standby", fmt::format("no status says that its {} falls short", setting));
  if (change_site(cluster.members, wanted).empty())
    violate("standby", fmt::format("a switch begins although its {} falls short", setting));
}

void fail_one(Cluster& cluster, Dice& dice) {
  std::deque<Member>& site = dice.one_in(2) ? cluster.members : cluster.standbys;
  const auto front = std::ranges::find_if(
      site, [](const Member& member) { return member.is_up() && member.site_status().is_front; });
  Member& member = front != site.end() && !dice.one_in(3) ? *front : dice.among(site);
  const int fault = static_cast<int>(dice.below(4));
  note_event(fmt::format("fault {} of {} during the switch", fault, member.ip));
  if (fault == 0) return cut_sites(cluster);
  if (fault == 1) return member.pause(dice.below(5 * kSecond));
  fault == 2 && has(kSyncFlush) ? member.cut_power() : member.kill();
}

}  // namespace

void check_standby(Cluster& cluster) {
  for (const Member& standby : cluster.standbys) {
    cluster.await_health();
    const Member& primary = cluster.members.front();
    const std::int64_t committed =
        cluster.leader() == nullptr ? primary.committed() : cluster.leader()->committed();
    if (!wait_until(
            [&] {
              return standby.site_status().state == protocol::SiteState::kFollowing &&
                     standby.committed() >= committed &&
                     standby.storage().log_repair().damaged_bytes() == 0;
            },
            2 * kMinute))
      violate("standby", "it does not follow: " + standby.site_status().to_json());
    compare_logs(primary, standby);
    if (wait_until([&] { return standby.committed() == primary.committed(); }, 2 * kSecond) &&
        state_of(primary) != state_of(standby))
      violate("standby", "the state of " + standby.ip + " differs");
  }
}

void upgrade_standby(Cluster& cluster) {
  if (!has(kStandby)) return;
  const auto turn = cluster.take_turn();
  const Member& primary = cluster.members.front();
  const auto has_stored = [&, end = primary.committed()](const Member& standby) {
    return standby.storage().log().end().v >= end ||
           standby.site_status().problem.contains("upgrade this site");
  };
  if (!wait_until([&] { return std::ranges::any_of(cluster.standbys, has_stored); }, kMinute))
    violate("standby", "an older release does not store");
  // Such a standby knows no users, so the clients would lock out the address that they share with
  // the administrator.
  if (primary.storage().log().begin().v == 0 && !has(kAccessControl)) {
    change_until(cluster.standbys, {.action = "promote", .accepts_loss = true},
                 [&, end = primary.committed()](const std::string& error) {
                   return primary.storage().log().begin().v > 0 ||
                          (error.contains("upgrade this site") &&
                           cluster.standbys.back().storage().log().end().v >= end);
                 });
  }
  for (Member& member : cluster.standbys) {
    member.stop();
    member.feature_level = state::kSupportedFeatureLevel;
    member.start();
  }
  check_standby(cluster);
}

void rejoin_standby(Cluster& cluster, const std::function<void()>& check_surplus) {
  if (!has(kStandby)) return;
  note_event("rejoin");
  const std::int64_t settled_ms = now_ms() + 5 * kSecond;
  change_until(
      cluster.standbys, {.action = "rejoin", .accepts_loss = has(kTiering) || has(kRetention)},
      [&](const std::string& error) {
        if (now_ms() < settled_ms && world().one_in(8)) {
          Member& member =
              cluster
                  .standbys[static_cast<std::size_t>(world().random(std::ssize(cluster.standbys)))];
          member.cut_power();
          member.start();
        }
        return error.empty() && now_ms() > settled_ms &&
               all_are(cluster.standbys, protocol::SiteState::kFollowing);
      });
  check_standby(cluster);
  check_surplus();
  for (const Member& member : cluster.standbys) {  // the runbook's last step
    member.disk->remove_recursively("/store/surplus").value();
    member.disk->sync_directory("/store").value();
  }
}

void cut_sites(const Cluster& cluster) {
  for (const Member& one : cluster.members) {
    for (const Member& other : cluster.standbys) {
      cut_link(one.ip, other.ip);
      cut_link(other.ip, one.ip);
    }
  }
}

void disturb_standby(Cluster& cluster, Dice& dice) {
  Member& member = dice.among(cluster.standbys);
  const auto fault =
      dice.pick<std::string_view>({"kill", "power cut", "restart", "empty disk", "link", "bucket"});
  note_event(fmt::format("standby {}: {}", member.ip, fault));
  if (fault == "kill") member.kill();
  if (fault == "power cut") member.cut_power();
  if (fault == "restart") member.stop();
  if (fault == "empty disk") member.replace_disk();
  if (fault == "link") cut_sites(cluster);
  if (fault == "bucket") cluster.bucket.broken_route = fmt::format("/via-{}", member.site);
}

void corrupt_standby(Member& member) {
  if (!member.is_up()) return;
  use(kCorruption);
  note_event(fmt::format("standby {}: corruption", member.ip));
  const replog::Log& log = member.storage().log();
  const LogPosition end = std::min(log.committed(), log.durable());
  member.corrupt_log(end.v);
  member.storage().log_repair().report_damage(end - log.file_bytes(), end);  // as a reader would
}

void switch_sites(Cluster& cluster, Dice& dice) {
  const auto turn = cluster.take_turn();
  check_standby(cluster);
  const std::string to = cluster.standbys.front().site_status().site;
  note_event("switch to " + to);
  const protocol::ChangeSiteHeader wanted{.action = "switch", .to = to};
  const std::size_t target = cluster.standbys.front().site;
  if (has(kTiering) && dice.one_in(3)) {
    cluster.bucket.broken_route = fmt::format("/via-{}", target);
    check_not_ready(cluster, wanted, "tierPlace");
    cluster.bucket.broken_route.clear();
  }
  if (target == 1 && cluster.sites_differ) {
    if (!has(kRetention)) {
      return check_not_ready(cluster, wanted,
                             has(kTiering) ? "tieredStoreFileReservedTime" : "fileReservedTime");
    }
    if (!has(kTiering)) return check_not_ready(cluster, wanted, "cleanFileForciblyEnable");
  }
  const auto& asked = dice.one_in(2) ? cluster.members : cluster.standbys;
  change_until(asked, wanted, [](const std::string& error) { return error.empty(); });
  for (int count = dice.pick({0, 1, 1, 2, 3}); count > 0; --count) {
    sleep_ms(dice.below(dice.pick({2, 10, 50, 300, 2000})));
    fail_one(cluster, dice);
  }
  sleep_ms(dice.pick({100, 2500, 6000}));
  heal_links();
  for (auto* site : {&cluster.members, &cluster.standbys}) {
    for (Member& member : *site) member.start();
  }
  change_until(asked, wanted, [&](const std::string&) {
    return all_are(cluster.standbys, protocol::SiteState::kPrimary);
  });
  cluster.members.swap(cluster.standbys);
  check_standby(cluster);
}

void promote_standby(Cluster& cluster) {
  change_until(
      cluster.standbys, {.action = "promote", .accepts_loss = true},
      [&](const std::string&) { return all_are(cluster.standbys, protocol::SiteState::kPrimary); });
  cluster.members.swap(cluster.standbys);
  cluster.await_health();
}

}  // namespace gantry::featuresim
