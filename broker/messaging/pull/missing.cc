// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pull/missing.h"

#include <utility>

#include "broker/messaging/context.h"

namespace gantry::broker {

void fetch_missing(MessagingContext& context, Missing missing, replog::LogReader::Retry retry) {
  storage::Storage& storage = context.storage;
  replog::Log& log = storage.log();
  if (const auto* const range = std::get_if<replog::Log::Missing>(&missing)) {
    return log.fetch(range->position, range->size, std::move(retry));
  }
  if (auto* const runs = std::get_if<replog::RunsToFetch>(&missing)) {
    return log.fetch(std::move(*runs), std::move(retry));
  }
  const MissingEntries& entries = std::get<MissingEntries>(missing);
  log.run_cold([&files = context.files, prefetch = entries.prefetch] { prefetch.run(files); },
               [&storage, entries, retry = std::move(retry)]() mutable {
                 if (auto* const queue = storage.queues().find(entries.topic, entries.queue_id)) {
                   queue->prefetched(entries.prefetch);
                 }
                 retry();
               });
}

}  // namespace gantry::broker
