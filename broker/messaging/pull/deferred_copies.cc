// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pull/deferred_copies.h"

#include "broker/messaging/read/queue_reader.h"

namespace gantry::broker {

bool UncopiedRecords::append_to(std::string& out) {
  const bool is_copied = copy_served(shared_->ranges, out);
  std::exchange(shared_, nullptr)->outcome = is_copied ? Outcome::kCopied : Outcome::kFailed;
  return is_copied;
}

DeferredCopies::Pull& DeferredCopies::write_later(Pull pull) {
  bytes_ += pull.records->ranges.bytes();
  if (!timer_) {
    timer_ = loop_.every(std::chrono::milliseconds(1),
                         [this] { pending_.empty() ? timer_.reset() : collect(); });
  }
  return pending_.emplace_back(std::move(pull));
}

void DeferredCopies::copy_in(runtime::WorkPool& pool, Pull pull, Finished copied) {
  bytes_ += pull.records->ranges.bytes();
  const auto entry = in_pool_.insert(pull.held->request.session);
  auto owned = std::make_unique<Pull>(std::move(pull));
  const auto copy = [job = owned.get()] {
    auto block = std::make_shared<std::string>();
    if (!copy_served(job->records->ranges, *block)) return;
    job->result.records = *block;
    job->result.block = std::move(block);
  };
  pool.run(copy, lifetime_.guard([this, entry, job = std::move(owned), copied = std::move(copied)] {
    in_pool_.erase(entry);
    bytes_ -= job->records->ranges.bytes();
    copied(*job, job->result.block != nullptr);
  }));
}

void DeferredCopies::collect() {
  using enum UncopiedRecords::Outcome;
  for (; !pending_.empty() && pending_.front().records->outcome != kPending; pending_.pop_front()) {
    Pull& pull = pending_.front();
    if (pull.records->outcome != kDropped) written_(pull, pull.records->outcome == kCopied);
    bytes_ -= pull.records->ranges.bytes();
    pull.records->ranges.reset(0);  // the other thread might be the last owner
  }
}

}  // namespace gantry::broker
