// SPDX-License-Identifier: Apache-2.0
// The place of a consumer that pulls from one queue, and the responses that it gets.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "broker/messaging/pull/consumer_place.h"
#include "broker/messaging/read/pull_request.h"
#include "broker/messaging/read/queue_reader.h"
#include "protocol/codes.h"
#include "state/offset_manager.h"

namespace gantry::broker {

class UncopiedRecords;

struct PullResponse {
  protocol::ResponseCode code;
  const PullResult* result = nullptr;  // null if the pull has failed, or got kGoAway
  std::int64_t next_from = 0;          // the brokerId to pull from the next time
  std::int32_t group_sys_flag = 0, topic_sys_flag = 0;
  bool was_held = false;
  // Set if the code is kSystemBusy because a read from the bucket failed.
  const Error* failure = nullptr;
  // If set, it replaces result->records, and the receiver can move from it.
  UncopiedRecords* uncopied = nullptr;
};

// The protocol's side of a place. It stays there between pulls.
class PullReceiver {
 public:
  virtual ~PullReceiver() = default;
  // Runs once per pull, unless the pull is rejected or its session ends first. It runs again if it
  // got UncopiedRecords whose copy has failed. Returns false if the client does not get the
  // messages, so that no delivery is recorded.
  virtual bool respond(const PullRequest& request, const PullResponse& response) = 0;
  // Whether the client has many unread response bytes.
  virtual bool is_congested() const { return false; }
};

struct PullPlace : ConsumerPlace<PullPlace> {
  explicit PullPlace(const PlaceKey& key) {
    request.session = key.session;
    request.group = key.group;
    request.topic = key.topic;
    request.queue_id = key.queue_id;
  }
  PlaceKey key() const { return {request.session, request.group, request.topic, request.queue_id}; }

  struct Subscription {
    std::int32_t sys_flag = 0;
    std::string_view type{}, expression{};
    std::int64_t version = 0;
    bool lite = false;
  };
  // Sets those fields of `request` that the rules depend on. The caller assigns the others itself.
  void subscribe(const Subscription& wanted) {
    const bool is_same =
        ((request.sys_flag ^ wanted.sys_flag) & PullRequest::kFlagSubscription) == 0 &&
        request.lite == wanted.lite && same_text(request.expression_type, wanted.type) &&
        same_text(request.subscription, wanted.expression) &&
        (request.sub_version == wanted.version || request.has(PullRequest::kFlagSubscription));
    request.sys_flag = wanted.sys_flag;
    request.sub_version = wanted.version;
    if (is_same) return;
    admitted_at = 0;
    request.lite = wanted.lite;
    std::string(wanted.type).swap(request.expression_type);
    std::string(wanted.expression).swap(request.subscription);
  }
  void end_request() {
    has_failed_copy = false;
    futile_fetches = 0;
  }
  bool is_cancelled() const { return false; }
  std::size_t memory() const {
    constexpr std::size_t kReceiverBytes = 160;
    return sizeof(PullPlace) + kTableBytes + kReceiverBytes + request.group.size() +
           request.topic.size() + request.consumer.size() + request.subscription.size() +
           request.expression_type.size() + filter.memory();
  }

  PullRequest request;
  std::unique_ptr<PullReceiver> receiver;

  // What the names resolve to. It is valid while StoreView::tables_version() and the configuration
  // stay the same; PullService::resolve() checks that.
  struct Resolved {
    std::uint64_t version = 0;
    QueueReader::Source queue{};
    state::OffsetCursor* offsets =
        nullptr;  // null before the first response, or if memory is short
    std::int32_t group_sys_flag = 0, topic_sys_flag = 0;
  } resolved;

  // The next read starts here. No message in [request.offset, read_from) matches the filter.
  QueueOffset read_from;
  // Counts consecutive loads from the disk or the bucket after which the pull got no further. Too
  // many make the pull fail with kSystemBusy.
  std::uint16_t futile_fetches = 0;
  bool has_failed_copy = false;  // a socket thread could not copy its records
};
using HeldPull = PlacePtr<PullPlace>;

}  // namespace gantry::broker
