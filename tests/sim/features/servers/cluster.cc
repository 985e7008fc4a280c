// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/servers/cluster.h"

#include <fmt/core.h>

#include "broker/control/replication/membership_manager.h"
#include "broker/control/security/security.h"
#include "broker/control/site/site.h"
#include "broker/frontend/http/membership_http.h"
#include "broker/frontend/http/metric_set.h"
#include "broker/running_broker.h"
#include "tests/sim/features/platform/fiber.h"
#include "tests/sim/features/platform/pipe.h"
#include "tests/sim/features/run.h"
#include "tests/sim/features/servers/name_server.h"
#include "tests/sim/features/servers/settings.h"

namespace gantry::featuresim {

namespace {

constexpr std::int64_t kLogFileBytes = 128 << 10;

template <class T>
T or_unavailable(Result<T> result) {
  if (!result) violate("availability", "a member does not start: " + result.error().message);
  return *std::move(result);
}

std::string set_name(int set) { return kFirstSet + (set == 0 ? "" : std::to_string(set)); }
std::string subnet(std::size_t site, int set) {
  return fmt::format("10.{}.{}", site, set == 0 ? 0 : 10 + set);
}

}  // namespace

struct Member::Running {
  runtime::Shard shard;
  broker::BrokerEnvironment environment{};
  config::BrokerConfig config{};
  broker::Security security{};
  storage::StoreWriter* storage = nullptr;
  broker::MembershipManager* members = nullptr;
  const broker::Site* site = nullptr;
  std::unique_ptr<broker::RunningBroker> serving{};
};

Member::Member(Cluster& cluster, int index, std::size_t of_site, int of_set)
    : number(index),
      site(of_site),
      set(of_set),
      ip(fmt::format("{}.{}", subnet(of_site, of_set), index + 1)),
      feature_level(has(kUpgrade) && of_set == 0 ? state::kServingLevel
                                                 : state::kSupportedFeatureLevel),
      cluster_(cluster) {
  replace_disk();
}
Member::~Member() = default;

void Member::start() {
  if (is_up()) return;
  process_.reset(new Running{runtime::Shard(ip)});
  Running& own = *process_;
  auto& settings = own.environment.inputs.overrides = draw_settings(number);
  settings.push_back("brokerName=" + set_name(set));
  if (is_closed) settings.emplace_back("brokerPermission=4");
  if (use(kReplicas))
    settings.push_back(
        fmt::format("raftInitialMembers={0}.1:10912;{0}.2:10912;{0}.3:10912", subnet(site, set)));
  if (use(kStandby)) {
    settings.insert(settings.end(),
                    {fmt::format("siteName=site{}", site),
                     fmt::format("namesrvAddr={}:9876", kNameServerIps[site]),
                     fmt::format("sitePeer={}:9876", kNameServerIps[1 - site]),
                     site == cluster_.founding_site ? "siteRole=primary" : "siteRole=standby",
                     R"(siteCredentials={"username":"link","password":"link-password"})"});
  }
  if (use(kTiering))
    settings.push_back(fmt::format("tierPlace=/via-{}{}", site, cluster_.tier_place));
  if (site == 1 && cluster_.sites_differ && use(kSiteSettings)) {
    settings.insert(settings.end(), {"fileReservedTime=1", "tieredStoreFileReservedTime=1",
                                     "cleanFileForciblyEnable=true"});
    disk->total_bytes = 1LL << 38;
  }
  const config::HostFacts host{
      "host", ip, "/home", fmt::format("{}:9876;{}:9876", kNameServerIps[0], kNameServerIps[1])};
  own.config = or_unavailable(config::load_broker_config(own.environment.inputs, host)).config;
  own.config.mapped_file_size_commit_log = kLogFileBytes;  // below what users may set
  config::BrokerConfig without_tls = own.config;           // simulated sockets have none
  without_tls.site_name.clear();
  own.security = or_unavailable(broker::Security::read(without_tls));
  own.security.site =
      or_unavailable(access::follow_credentials("siteCredentials", own.config.site_credentials));
  own.environment.files = disk.get();
  disk->cold = [] { return world().one_in(3); };
  process_of(own.shard).loop.delays = {.slow_worker_us = 200'000,
                                       .slow_one_in = dice_for("disks").pick({0, 200})};
  own.serving = or_unavailable(broker::RunningBroker::start(
      {.config = own.config,
       .environment = own.environment,
       .security = own.security,
       .shard = own.shard,
       .http_port = 5557,
       .attach =
           [this, &own](const broker::MetricSources& shown,
                        const broker::ReplicationSources& sources) {
             own.storage = static_cast<storage::StoreWriter*>(&sources.context.storage);
             own.members = &sources.members;
             own.site = &shown.site;
             if (has(kHistory)) own.storage->add_observer(cluster_.history);
           },
       .detach = [] {},
       .on_serving = [] {},
       .supported_level = feature_level}));
}

void Member::stop() {
  if (!is_up()) return;
  broker::RunningBroker& serving = *process_->serving;
  const auto complete = [&](const std::function<void(Wake)>& step) {
    suspend([&](const Wake& wake) { process_->shard.post([&step, wake] { step(wake); }); });
  };
  complete([&](const Wake& done) { serving.transfer_leadership(done); });
  complete([&](const Wake& done) { serving.unregister(done); });
  if (const std::int64_t ms = serving.forward_time().count(); ms > 0) {
    serving.only_forward();
    sleep_ms(ms);
  }
  complete([&](const Wake& done) { serving.drain_grpc(done); });
  serving.stop();
  process_.reset();
}

void Member::kill() {
  if (!is_up()) return;
  process_->shard.stop();
  reset_connections(ip);
  // Destructors must not change the disk of a killed process.
  disk->before = [](auto, const std::string&) -> Result<void> {
    return make_error(ErrorCode::kIo, "killed");
  };
  process_.reset();
  disk->before = nullptr;
}

void Member::cut_power() {
  kill();
  disk = disk->after_power_cut(static_cast<std::uint32_t>(world().seed()));
}

void Member::pause(std::int64_t ms) {
  if (is_up()) process_of(process_->shard).loop.pause(1000 * ms);
}

void Member::replace_disk() {
  kill();
  disk = std::make_shared<testing::PowerCutFileSystem>();
}

void Member::corrupt_log(std::int64_t end) {
  const std::int64_t begin = std::max(process_->storage->log().begin().v, end - kLogFileBytes);
  const std::int64_t at = begin + world().random(end - begin), in_file = at % kLogFileBytes;
  if (at >= end) return;
  const std::string garbage(
      static_cast<std::size_t>(std::min({end - at, kLogFileBytes - in_file, std::int64_t{4096}})),
      '?');
  disk->overwrite("/store/commitlog/" + replog::position_file_name(at - in_file),
                  static_cast<std::size_t>(in_file), garbage);
}

void Member::corrupt_queue(const std::string& topic) {
  constexpr std::int64_t kEntry = index::ConsumeQueue::kEntryBytes;
  index::ConsumeQueue* const queue =
      static_cast<storage::Storage*>(process_->storage)->queues().find(topic, 0);
  if (queue == nullptr || queue->min() == queue->max()) return;
  const QueueOffset first = std::max(queue->min(), queue->max() - 1 - world().random(10));
  const std::int64_t at = first.v * kEntry % process_->config.mapped_file_size_consume_queue;
  const std::string path = fmt::format("/store/consumequeue/{}/0/{}", topic,
                                       replog::position_file_name(first.v * kEntry - at));
  const std::int64_t size =
      std::min((queue->max() - first) * kEntry, std::ssize(disk->bytes(path).value_or("")) - at);
  if (size <= 0) return;
  disk->overwrite(path, static_cast<std::size_t>(at),
                  std::string(static_cast<std::size_t>(size), world().one_in(2) ? '?' : '\0'));
  queue->free_written();
}

std::int64_t Member::committed() const { return process_->storage->log().committed().v; }

storage::StoreWriter& Member::storage() const { return *process_->storage; }

const protocol::SiteMember& Member::site_status() const { return process_->site->own(); }

Cluster::Cluster() : bucket(world()) {
  set_latency_max_us(dice_for("network").pick({100, 1000, 10'000}));
  for (std::size_t i = 0; i < name_servers.size(); ++i)
    name_servers[i] = start_name_server(kNameServerIps[i]);
  for (int number = 0; number < (has(kReplicas) ? 3 : 1); ++number) {
    members.emplace_back(*this, number, 0).start();
    if (has(kStandby)) standbys.emplace_back(*this, number, 1).start();
  }
  await_health();
}

Member* BrokerSet::leader() {
  Member* newest = nullptr;
  const auto term_of = [](const Member& member) {
    return member.process_->storage->replica().core().term();
  };
  for (Member& member : members) {
    if (member.is_up() &&
        (newest == nullptr || term_of(member) > term_of(*newest) ||
         (term_of(member) == term_of(*newest) && member.process_->storage->leading())))
      newest = &member;
  }
  return newest != nullptr && newest->process_->storage->accepting() ? newest : nullptr;
}

void BrokerSet::await_health() {
  if (!wait_until([&] { return leader() != nullptr; }, kMinute))
    violate("availability", name + " has no leader");
  const std::int64_t committed = leader()->committed();
  for (const Member& member : members) {
    storage::StoreWriter& storage = *member.process_->storage;
    const auto is_whole = [&] {
      return member.committed() >= committed && !storage.replica().core().recovering() &&
             !storage.raft().is_standby() && storage.state().tier().is_enabled() == has(kTiering);
    };
    if (!wait_until(is_whole, kMinute)) violate("availability", member.ip + " does not catch up");
  }
}

void Cluster::await_health() {
  for (BrokerSet& set : sets) set.await_health();
}

BrokerSet& Cluster::add_set() {
  BrokerSet& set = sets.emplace_back(set_name(++sets_added_));
  for (int number = 0; number < std::ssize(members); ++number)
    set.members.emplace_back(*this, number, 0, sets_added_).start();
  set.await_health();
  return set;
}

void Cluster::upgrade() {
  for (Member& member : members) {
    const auto turn = take_turn();
    note_event("upgrade of " + member.ip);
    member.stop();
    member.feature_level = state::kSupportedFeatureLevel;
    member.start();
    await_health();
  }
  const auto turn = take_turn();
  const auto has_risen = [&] {
    return members.front().process_->storage->state().feature_level() ==
           state::kSupportedFeatureLevel;
  };
  if (!wait_until(has_risen, kMinute)) violate("availability", "the feature level does not rise");
}

void Cluster::recover_first() {
  const Member::Running& first = *members.front().process_;
  broker::MembershipManager::Recovery recovery;
  for (const raft::Member& member : first.storage->replica().core().membership().members) {
    if (member.id != first.storage->log().member_uuid()) recovery.given_up.push_back(member.id);
  }
  Result<void> recovered;
  if (!wait_until([&] { return (recovered = first.members->recover(recovery)).has_value(); },
                  kMinute))
    violate("availability", "the recovery fails: " + recovered.error().message);
}

void Cluster::rebuild_set() {
  for (Member& member : members) {
    member.start();
    if (member.number == 0) continue;
    const raft::MemberId id = member.process_->storage->log().member_uuid();
    for (const bool promotes : {false, true}) {
      Result<void> result = make_error(ErrorCode::kUnavailable, "there is no leader");
      const auto is_done = [&] {
        if (leader() == nullptr) return false;
        broker::MembershipManager& set = *leader()->process_->members;
        suspend([&](const Wake& wake) {
          const auto done = [&result, wake](const Result<void>& outcome) {
            result = outcome;
            wake();
          };
          promotes ? set.promote(id, done) : set.join(id, member.ip + ":10912", done);
        });
        return result.has_value();
      };
      if (!wait_until(is_done, kMinute))
        violate("availability", member.ip + " cannot join: " + result.error().message);
    }
  }
  await_health();
}

}  // namespace gantry::featuresim
