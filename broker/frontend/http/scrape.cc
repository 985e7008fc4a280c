// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/scrape.h"

#include <algorithm>
#include <condition_variable>
#include <iterator>
#include <mutex>
#include <set>
#include <utility>

#include "base/clock.h"
#include "broker/common/stats.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/lag/lag_service.h"
#include "protocol/lite.h"

namespace gantry::broker {
namespace {

// Once a scrape has run for this long, it no longer waits for exact consumer lag values.
constexpr std::chrono::microseconds kDeferralTime = std::chrono::seconds(1);

// Returns `counted` plus the topics in which the group has offsets, can have lag or awaits retries.
// Lite topics are left out, because they count under their parent topic.
std::vector<std::string> topics_of(const ScrapeStep& step, const std::string& group,
                                   std::vector<std::string> counted) {
  const HandlerContext& context = step.sources.context;
  std::set<std::string> topics;
  const auto add = [&topics](std::vector<std::string> more) {
    for (std::string& topic : more) {
      if (!protocol::is_lite_queue(topic)) topics.insert(std::move(topic));
    }
  };
  add(std::move(counted));
  add(context.storage.offsets().topics_of(group));
  add(context.messaging.lag.topics_of(group));
  add(context.messaging.lag.topics_with_retries(step.lookup, group));
  return {topics.begin(), topics.end()};
}

// Adds the names of a sorted table from `next` on. Returns true at its end, and sets `next` if not.
bool list_names(const auto& table, const auto& name_of, std::string& next, std::size_t& left,
                std::vector<std::string>& names) {
  auto at = table.lower_bound(std::string_view(next));
  for (; at != table.end() && left > 0; ++at, --left) names.push_back(name_of(*at));
  next = at == table.end() ? std::string() : name_of(*at);
  return at == table.end();
}

// Limits the groups or topics collected in one event loop iteration, but always allows at least
// one.
class StepBudget {
 public:
  void spend() { ++items_; }
  bool used_up() const {
    return items_ >= Scrape::kItemsPerIteration ||
           (items_ > 0 && system_clock().steady_us() >= end_us_);
  }

 private:
  std::size_t items_ = 0;
  const std::int64_t end_us_ = system_clock().steady_us() + Scrape::kIterationUs;
};

}  // namespace

// Carries a result from the shard to the scraping thread, which may have timed out by then.
class Scrape::Delivery {
 public:
  // Only the first call has an effect.
  void put(std::optional<StepResult> collected) {
    const std::lock_guard lock(mutex_);
    if (is_there_) return;
    collected_ = std::move(collected);
    is_there_ = true;
    ready_.notify_one();
  }
  // Returns false on timeout.
  bool wait_until(std::int64_t end_us, std::optional<StepResult>& collected) {
    const std::chrono::microseconds left(end_us - system_clock().steady_us());
    std::unique_lock lock(mutex_);
    if (!ready_.wait_for(lock, left, [this] { return is_there_; })) return false;
    collected = std::move(collected_);
    return true;
  }

 private:
  std::mutex mutex_;
  std::condition_variable ready_;
  std::optional<StepResult> collected_;
  bool is_there_ = false;
};

Scrape::Scrape(runtime::Shard& shard, const std::optional<MetricSources>& sources,
               const MetricSet& set, SeriesLimit& sink)
    : shard_(shard),
      sources_(sources),
      set_(set),
      sink_(sink),
      end_us_(system_clock().steady_us() + std::chrono::microseconds(kTimeMax).count()) {}

std::optional<Scrape::StepResult> Scrape::ask(Pass pass) {
  const auto delivery = std::make_shared<Delivery>();
  // If the CommitLog closes, look_up() destroys its callback without running it. This deleter then
  // wakes the scraping thread.
  std::shared_ptr<Delivery> promise(delivery.get(),
                                    [delivery](Delivery* d) { d->put(std::nullopt); });
  shard_.post([&sources = sources_, promise = std::move(promise), pass = std::move(pass),
               asked_us = system_clock().steady_us(),
               hurry_us = end_us_ - (kTimeMax - kDeferralTime).count()]() mutable {
    if (!sources) return;
    const std::int64_t waited_us = system_clock().steady_us() - asked_us;
    look_up(sources->context.storage.log(),
            [&sources, promise = std::move(promise), pass = std::move(pass), waited_us,
             hurry_us](LogLookup& lookup) {
              if (!sources) return;
              if (system_clock().steady_us() >= hurry_us) lookup.forbid_deferrals();
              StepResult collected;
              Samples& samples = collected.samples.emplace_back();
              pass({*sources, lookup, samples, waited_us}, collected);
              if (lookup.complete()) promise->put(std::move(collected));
            });
  });
  std::optional<StepResult> collected;
  too_slow_ = too_slow_ || !delivery->wait_until(end_us_, collected);
  return collected;
}

void Scrape::list(const MetricSources& sources, StepResult& collected) {
  using enum ListCursor::Of;
  const state::StateMachine& state = sources.context.storage.state();
  const ClientManager& clients = sources.context.messaging.clients;
  ListCursor& at = collected.cursor;
  std::size_t left = kNamesPerIteration;
  const auto group = [](const auto* config) { return config->group_name; };
  const auto topic = [](const auto* config) { return config->topic_name; };
  const auto key = [](const auto& entry) { return entry.first; };
  if (at.of == kGroups && list_names(state.groups().all(), group, at.name, left, collected.groups))
    at.of = kConsumers;
  if (at.of == kConsumers &&
      list_names(clients.all_consumers(), key, at.name, left, collected.groups))
    at.of = kProducers;
  if (at.of == kProducers &&
      list_names(clients.all_producers(), key, at.name, left, collected.groups))
    at.of = kTopics;
  if (at.of == kTopics && list_names(state.topics().all(), topic, at.name, left, collected.topics))
    at.of = kCounters;
  if (at.of != kCounters) return;
  // After a rehash, the counters are listed again. topics_of() drops the duplicates.
  const auto& counters = sources.context.stats.groups();
  if (std::exchange(at.buckets, counters.bucket_count()) != counters.bucket_count()) at.bucket = 0;
  for (; at.bucket < at.buckets && left > 0; ++at.bucket, --left) {
    for (auto entry = counters.begin(at.bucket); entry != counters.end(at.bucket); ++entry)
      collected.group_topics.push_back(entry->first);
  }
  if (at.bucket == at.buckets) at.of = kNothing;
}

ScrapeResult Scrape::run() {
  ScrapeResult result;
  auto first = ask([&set = set_](const ScrapeStep& step, StepResult&) { set.broker(step); });
  if (!first) return result;
  result.begun = true;
  first->samples.front().move_to(sink_.without_limit());
  std::map<std::string, std::vector<std::string>> groups;
  std::vector<std::string> topics;
  for (ListCursor cursor; cursor.of != ListCursor::Of::kNothing;) {
    auto listed = ask([cursor](const ScrapeStep& step, StepResult& collected) {
      collected.cursor = cursor;
      list(step.sources, collected);
    });
    if (!listed) break;
    cursor = std::move(listed->cursor);
    std::ranges::move(listed->topics, std::back_inserter(topics));
    for (std::string& name : listed->groups) groups.try_emplace(std::move(name));
    for (const std::string& key : listed->group_topics) {
      const std::size_t at = key.rfind('@');
      groups[key.substr(at + 1)].push_back(key.substr(0, at));
    }
  }
  result.groups_left_out = groups_left_out(std::move(groups));
  result.topics_left_out = topics_left_out(std::move(topics));
  result.too_slow = too_slow_;
  return result;
}

std::size_t Scrape::groups_left_out(std::map<std::string, std::vector<std::string>> groups) {
  std::size_t left = groups.size();
  std::vector<Group> work;
  while (left > 0 && !sink_.reached()) {
    while (work.size() < kItemsPerIteration && !groups.empty()) {
      auto next = groups.extract(groups.begin());
      work.push_back({std::move(next.key()), std::move(next.mapped())});
    }
    auto collected = ask([&set = set_, work](const ScrapeStep& step, StepResult& out) {
      collect(set, step, work, out);
    });
    if (!collected) break;
    // `rest` holds the unfinished consumer groups, including a partly collected one.
    std::size_t complete = work.size() - collected->rest.size();
    for (Samples& samples : collected->samples) {
      samples.move_to(sink_);
      if (sink_.reached()) break;
      if (complete > 0) {
        --complete;
        --left;
      }
    }
    work = std::move(collected->rest);
  }
  return left;
}

void Scrape::collect(const MetricSet& set, const ScrapeStep& step, std::vector<Group> groups,
                     StepResult& collected) {
  collected.samples.clear();
  StepBudget budget;
  for (Group& group : groups) {
    if (budget.used_up()) {
      collected.rest.push_back(std::move(group));
      continue;
    }
    const ScrapeStep own{step.sources, step.lookup, collected.samples.emplace_back(),
                         step.waited_us};
    if (!std::exchange(group.begun, true)) {
      set.group(own, group.name);
      group.topics = topics_of(step, group.name, std::move(group.topics));
      budget.spend();
    }
    auto topic = group.topics.begin();
    for (; topic != group.topics.end() && !budget.used_up(); ++topic) {
      set.group_topic(own, group.name, *topic);
      budget.spend();
    }
    group.topics.erase(group.topics.begin(), topic);
    if (!group.topics.empty()) collected.rest.push_back(std::move(group));
  }
}

void Scrape::collect(const MetricSet& set, const ScrapeStep& step,
                     const std::vector<std::string>& topics, StepResult& collected) {
  collected.samples.clear();
  StepBudget budget;
  for (const std::string& topic : topics) {
    if (budget.used_up()) return;
    set.topic({step.sources, step.lookup, collected.samples.emplace_back(), step.waited_us}, topic);
    budget.spend();
  }
}

std::size_t Scrape::topics_left_out(std::vector<std::string> topics) {
  if (set_.topic == nullptr) return 0;
  std::size_t done = 0;
  while (done < topics.size() && !sink_.reached()) {
    const auto begin = topics.begin() + static_cast<std::ptrdiff_t>(done);
    const std::size_t count = std::min(topics.size() - done, kItemsPerIteration);
    const std::vector<std::string> part(begin, begin + static_cast<std::ptrdiff_t>(count));
    auto collected = ask([&set = set_, part](const ScrapeStep& step, StepResult& out) {
      collect(set, step, part, out);
    });
    if (!collected) break;
    for (Samples& samples : collected->samples) {
      samples.move_to(sink_);
      if (sink_.reached()) break;
      ++done;
    }
  }
  return topics.size() - done;
}

}  // namespace gantry::broker
