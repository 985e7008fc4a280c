// SPDX-License-Identifier: Apache-2.0
#include "replog/flusher.h"

#include <algorithm>
#include <string>
#include <utility>

namespace gantry::replog {

void SyncHandles::close(const std::vector<std::shared_ptr<io::File>>& deleted) {
  std::erase_if(handles_, [&](const Handle& handle) {
    const auto file = handle.of.lock();
    return !file || std::ranges::find(deleted, file) != deleted.end();
  });
}

Result<void> SyncHandles::sync(const std::vector<std::shared_ptr<io::File>>& files) {
  std::erase_if(handles_, [](const Handle& handle) { return handle.of.expired(); });
  for (const auto& file : files) {
    auto known = std::ranges::find_if(
        handles_, [&](const Handle& handle) { return handle.of.lock() == file; });
    if (known == handles_.end()) {
      auto own = GANTRY_TRY(file->reopen());
      known = handles_.insert(handles_.end(), {file, std::move(own)});
    }
    GANTRY_TRY(known->own->sync());
  }
  return {};
}

Flusher::Flusher(runtime::Loop& loop, Clock& clock, Fatal fatal)
    : loop_(loop), clock_(clock), fatal_(std::move(fatal)) {
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    lanes_[i].flusher = this;
    lanes_[i].owner = lifetime_.watch();
    lanes_[i].worker = loop_.make_worker("flusher-" + std::to_string(i));
  }
}

Flusher::~Flusher() {
  lifetime_.end();
  for (Lane& lane : lanes_) lane.worker.reset();
}

bool Flusher::ready() const {
  const auto busy = std::ranges::count_if(lanes_, [](const Lane& lane) { return lane.busy; });
  if (busy == 0) return true;
  return busy < kSyncsMax && clock_.steady_us() - last_start_us_ >= mean_us_ / kSyncsMax;
}

void Flusher::start(Files files, Done done) {
  const auto lane = std::ranges::find_if(lanes_, [](const Lane& each) { return !each.busy; });
  lane->busy = true;
  lane->since_us = last_start_us_ = clock_.steady_us();
  lane->files = std::move(files);
  lane->done = std::move(done);
  lane->worker->post([this, &lane = *lane] { sync(lane); });
}

void Flusher::sync(Lane& lane) {
  const std::int64_t began_us = clock_.steady_us();
  if (const auto synced = lane.handles->sync(lane.files); !synced) fatal_(synced.error());
  lane.files.clear();
  lane.took_us = clock_.steady_us() - began_us;
  loop_.post(lane.owner->guard([&lane] { lane.flusher->finished(lane); }));
}

void Flusher::release(const Files& deleted, const std::function<void(Files)>& closed) {
  for (Lane& lane : lanes_) {
    lane.worker->post([&loop = loop_, owner = lifetime_.watch(), handles = lane.handles,
                       files = deleted, closed]() mutable {
      handles->close(files);
      loop.post(
          owner.guard([files = std::move(files), closed]() mutable { closed(std::move(files)); }));
    });
  }
}

void Flusher::finished(Lane& lane) {
  const std::int64_t us = lane.took_us;
  Done done = std::move(lane.done);
  lane.busy = false;
  mean_us_ = mean_us_ == 0 ? us : (7 * mean_us_ + us) / 8;
  done(us);
}

std::int64_t Flusher::running_us() const {
  std::int64_t longest = 0;
  for (const Lane& lane : lanes_) {
    if (!lane.busy) continue;
    longest = std::max({longest, clock_.steady_us() - lane.since_us, std::int64_t{1}});
  }
  return longest;
}

}  // namespace gantry::replog
