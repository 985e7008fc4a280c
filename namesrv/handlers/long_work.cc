// SPDX-License-Identifier: Apache-2.0
#include "namesrv/handlers/long_work.h"

#include <cassert>
#include <utility>

#include "runtime/loop.h"

namespace gantry::namesrv {

BackgroundWork::BackgroundWork(runtime::Loop& home, std::size_t bytes_max)
    : home_(home), bytes_max_(bytes_max), worker_(home.make_worker("registrations")) {}

BackgroundWork::~BackgroundWork() = default;

bool BackgroundWork::has_capacity_for(std::size_t bytes) const {
  return bytes_ == 0 || bytes_ + bytes <= bytes_max_;
}

void BackgroundWork::run(std::size_t bytes, Task work, Part done) {
  assert(has_capacity_for(bytes));
  bytes_ += bytes;
  waiting_.push_back({bytes, std::move(work), std::move(done)});
  if (!busy_) begin_next();
}

void BackgroundWork::begin_next() {
  busy_ = !waiting_.empty();
  if (!busy_) return;
  Piece next = std::move(waiting_.front());
  waiting_.pop_front();
  worker_->post(
      [this, &home = home_, owner = lifetime_.watch(), piece = std::move(next)]() mutable {
        piece.work();
        home.post(
            owner.guard([this, piece = std::move(piece)]() mutable { finish(std::move(piece)); }));
      });
}

void BackgroundWork::finish(Piece piece) {
  if (piece.done()) {
    return home_.post(
        lifetime_.guard([this, piece = std::move(piece)]() mutable { finish(std::move(piece)); }));
  }
  bytes_ -= piece.bytes;
  // Destroy the task on the background thread, because freeing a large result is slow.
  worker_->post([finished = std::move(piece)] {});
  begin_next();
}

}  // namespace gantry::namesrv
