// SPDX-License-Identifier: Apache-2.0
// Serves committed records and snapshots to standby members. A follower keeps several read requests
// waiting here, and each is answered with the next range. Nothing else waits for a follower.
// Log shard only.
#pragma once

#include <deque>
#include <map>

#include "broker/control/context.h"
#include "broker/control/site/site_rules.h"
#include "protocol/command.h"
#include "protocol/request_fields.h"
#include "remoting/exchange.h"
#include "replog/catch_up_reader.h"
#include "storage/storage.h"

namespace gantry::broker {

// How current a member's log is.
struct Freshness {
  LogPosition primary_end;
  std::int64_t as_of_ms = 0;  // when the primary had nothing that this member lacks; 0 if unknown
  bool is_following = false;
};

template <class Header>
protocol::Command response_with(const Header& header, std::string body) {
  protocol::Command response = remoting::body_response(std::move(body));
  protocol::FieldWriter writer(response);
  Header::fields(writer, header);
  return response;
}

// This member's terms. If the state lacks the times of the latest ones, they are read from the log.
std::vector<lineage::TermBegin> dated_terms(storage::StoreView& storage);

class FeedSource final : private LifecycleListener {
 public:
  using Respond = std::function<void(Result<protocol::Command>)>;

  // `copied` describes this member's log while it is a standby.
  FeedSource(BrokerContext& context, storage::Storage& storage, const Freshness& copied)
      : LifecycleListener(context.lifecycle, Stage::kBackground),
        context_(context),
        storage_(storage),
        copied_(copied) {}

  // The feed pauses while `is_congested` returns true.
  void open(SessionId session, const protocol::OpenFeedHeader& header, std::string_view membership,
            std::function<bool()> is_congested, const Respond& respond);
  void read(SessionId session, Respond respond);
  void send();       // without waiting for the next period
  void close_all();  // call it before committed records are discarded

 private:
  struct Feed {
    LogPosition next;
    raft::Membership membership;  // as the follower knows it
    std::function<bool()> is_congested;
    replog::SnapshotImagePtr snapshot{};
    std::int64_t snapshot_sent = 0;
    std::deque<Respond> requests{};
    std::optional<protocol::Command> unsent{};
    std::int64_t heartbeat_us = 0;
  };

  void on_session_ended(SessionId session) override { feeds_.erase(session); }
  void on_stopping() override { close_all(); }
  Result<protocol::OpenedFeed> compare(const protocol::OpenFeedHeader& header,
                                       std::string_view membership, bool& wants_snapshot) const;
  static bool has_left(const Feed& feed, const raft::Membership& membership);
  void add(SessionId session, Feed feed, const protocol::OpenedFeed& opened,
           const Respond& respond);
  Result<void> send(Feed& feed);
  Result<void> prepare_snapshot_piece(Feed& feed);
  Result<void> prepare_range(Feed& feed);
  LogPosition collect(LogPosition from, LogPosition end, std::string& bytes);
  std::int32_t level() const;

  BrokerContext& context_;
  storage::Storage& storage_;
  const Freshness& copied_;
  std::map<SessionId, Feed> feeds_;
  std::unique_ptr<replog::CatchUpReader> reader_;
  std::unique_ptr<runtime::Timer> timer_;
  std::uint64_t generation_ = 0;  // counts the calls of close_all()
  Lifetime lifetime_;
};

}  // namespace gantry::broker
