// SPDX-License-Identifier: Apache-2.0
#include "runtime/deferred_work_queue.h"

#include <utility>

namespace gantry::runtime {

void DeferredWorkQueue::add(Loop::Task task) {
  queue_->tasks.push_back(std::move(task));
  if (!std::exchange(queue_->is_posted, true)) post(queue_);
}

void DeferredWorkQueue::post(std::shared_ptr<Queue> queue) {
  Loop& loop = queue->loop;
  loop.post([queue = std::move(queue)] {
    const auto end = std::chrono::steady_clock::now() + queue->per_iteration;
    // Tasks that are added meanwhile belong to a later loop iteration.
    for (std::size_t left = queue->tasks.size(); left > 0; --left) {
      Loop::Task task = std::move(queue->tasks.front());
      queue->tasks.pop_front();
      task();
      if (std::chrono::steady_clock::now() >= end) break;
    }
    queue->is_posted = !queue->tasks.empty();
    if (queue->is_posted) post(queue);
  });
}

}  // namespace gantry::runtime
