// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <stop_token>

#include "broker/messaging/tier/staged_upload.h"
#include "tier/offloaded_messages.h"

namespace gantry::broker {

// A member's clients for tiered storage, and its cache of offloaded messages. Threads start on
// first use. Log shard only, but the Bucket objects are thread-safe.
class Buckets {
  const config::BrokerConfig& config_;
  std::stop_source stop_;

 public:
  Buckets(const config::BrokerConfig& config, const Clock& clock, io::FileSystem& files,
          runtime::Loop& loop, storage::StoreView& storage);
  ~Buckets() { cancel_requests(); }

  // With `is_for_readers`, requests get shorter timeouts, because a client is waiting for them.
  std::unique_ptr<bucket::Bucket> open(const std::string& place, const std::string& folder,
                                       bool is_for_readers);
  void cancel_requests() {
    staged.stop();
    stop_.request_stop();
  }

  bucket::Traffic traffic;
  const std::unique_ptr<bucket::Bucket> writes;
  StagedUpload staged;
  const std::unique_ptr<bucket::Bucket> reads;
  tier::FetchCache cache;
  tier::OffloadedMessages offloaded;
};

}  // namespace gantry::broker
