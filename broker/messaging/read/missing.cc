// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/read/missing.h"

#include <utility>

#include "broker/messaging/context.h"
#include "tier/offloaded_messages.h"

namespace gantry::broker {

void fetch_missing(MessagingContext& context, Missing missing,
                   std::move_only_function<void(const Result<void>&)> fetched) {
  if (const auto* const piece = std::get_if<tier::Piece>(&missing)) {
    return context.offloaded.cache().fetch(*piece, std::move(fetched));
  }
  replog::LogReader::Retry retry = [fetched = std::move(fetched)]() mutable { fetched({}); };
  storage::StoreView& storage = context.storage;
  const replog::Log& log = storage.log();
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
