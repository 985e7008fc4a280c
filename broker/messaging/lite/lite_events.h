// SPDX-License-Identifier: Apache-2.0
// Knows for each consumer which of its lite topics may have something for it: a pop looks there
// and nowhere else, however many the consumer has. Leader only, log shard only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/string_hash.h"
#include "broker/messaging/context.h"

namespace gantry::broker {

// Whoever takes messages of lite topics: a client, or all clients of a wildcard group together.
struct LiteConsumer {
  std::string group, name;
  auto operator<=>(const LiteConsumer&) const = default;
};
// The name of all clients of a wildcard group, and the lite topic that they subscribe to.
inline constexpr std::string_view kEveryLite = "*";

class LiteEvents final : private LifecycleListener, private storage::CommitObserver {
 public:
  // Lets one of the consumer's pops that wait look again. False: none waits.
  using Wake = std::function<bool(const LiteConsumer&)>;

  LiteEvents(MessagingContext& context, Wake wake);
  ~LiteEvents() override;

  void wake(const LiteConsumer& consumer) const { wake_(consumer); }

  // There may be something in that queue (see protocol::lite_queue()) for one group, or for all of
  // them if `only_group` is empty.
  void add(std::string_view queue, std::string_view only_group);

  // Takes out up to `max` queues where the consumer should look.
  std::vector<std::string> take(const LiteConsumer& consumer, std::size_t max);
  // There may be others.
  bool has_more(const LiteConsumer& consumer) const;
  // It has not looked there yet.
  void put_back(const LiteConsumer& consumer, std::string queue);
  // The consumer looks there after its other queues.
  void note(const LiteConsumer& consumer, std::string_view queue);

  // It has been refused messages for lack of room. When it has nothing else to do and asks again,
  // it looks everywhere.
  void left_out(const LiteConsumer& consumer) { consumers_[consumer].has_left_out = true; }
  // A consumer that always has other messages does so after a number of deliveries.
  void count_delivery(const LiteConsumer& consumer);

  // The consumer has other subscriptions, or another offset: it looks everywhere once.
  void look_everywhere(const LiteConsumer& consumer);
  void forget(const LiteConsumer& consumer) { consumers_.erase(consumer); }
  // Queues that consumers have not looked at yet.
  std::size_t size() const;

 private:
  void on_following() override { consumers_.clear(); }
  void on_leading(Term /*term*/) override { consumers_.clear(); }
  struct Queues {
    std::deque<std::string> order;
    StringSet names;           // the same
    std::string looked_up_to;  // lite topics before it, and itself, have been compared
    bool looked_everywhere = false;
    bool has_left_out = false;
    int deliveries = 0;               // since has_left_out was set
    std::uint64_t last_delivery = 0;  // see deliveries_

    void restart_scan() {
      looked_up_to.clear();
      looked_everywhere = has_left_out = false;
      deliveries = 0;
    }
  };
  void on_message(const protocol::RecordView& record, std::int64_t tags_code) override;
  bool subscribes(const LiteConsumer& consumer) const;
  void tell_group(std::span<const state::LiteSubscriptions::Subscriber> clients,
                  std::string_view queue);
  void look_on(const LiteConsumer& consumer, Queues& queues);
  bool has_news(std::string_view group, std::string_view queue) const;

  MessagingContext& context_;
  const Wake wake_;
  std::map<LiteConsumer, Queues> consumers_;  // those that have asked
  std::uint64_t deliveries_ = 0;              // to all consumers
};

}  // namespace gantry::broker
