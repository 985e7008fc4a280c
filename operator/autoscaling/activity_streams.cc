// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/activity_streams.h"

#include <optional>
#include <ranges>
#include <utility>

namespace gantry::ops {
namespace {

constexpr std::size_t kStreamsMax = 20'000;  // KEDA polls for groups without a stream

}  // namespace

class ActivityStreams::Stream final : public Reactor {
 public:
  Stream(ActivityStreams& all, const std::string& key)
      : all_(all), place_(all.streams_.emplace(key, this)) {}

  // The caller of end() and advance() must hold the mutex.
  void end(grpc::Status status) {
    if (!status_) status_ = std::move(status);
    advance();
  }
  void advance() {
    if (is_writing_ || is_finished_) return;
    if (status_) {
      is_finished_ = true;
      return Finish(*status_);
    }
    const auto entry = all_.cache_.get(place_->first);
    if (!entry || told_ == entry->wanted.is_active) return;
    told_ = entry->wanted.is_active;
    response_.set_result(*told_);
    is_writing_ = true;
    StartWrite(&response_);
  }

 private:
  void OnWriteDone(bool ok) override {
    const std::lock_guard lock(all_.mutex_);
    is_writing_ = false;
    ok ? advance() : end(grpc::Status::CANCELLED);
  }
  void OnCancel() override {
    const std::lock_guard lock(all_.mutex_);
    end(grpc::Status::CANCELLED);
  }
  void OnDone() override {
    {
      const std::lock_guard lock(all_.mutex_);
      all_.streams_.erase(place_);
    }
    delete this;
  }

  ActivityStreams& all_;
  const std::multimap<std::string, Stream*>::iterator place_;
  externalscaler::IsActiveResponse response_;
  std::optional<bool> told_;
  std::optional<grpc::Status> status_;  // set once the stream is to end
  bool is_writing_ = false, is_finished_ = false;
};

ActivityStreams::ActivityStreams(LagCache& cache) : cache_(cache) {
  cache_.listen([this](const std::string& key) {
    const std::lock_guard lock(mutex_);
    const auto [first, end] = streams_.equal_range(key);
    for (const auto& [name, stream] : std::ranges::subrange(first, end)) stream->advance();
  });
}

ActivityStreams::~ActivityStreams() { cache_.listen({}); }

ActivityStreams::Reactor* ActivityStreams::open(const std::string& key) {
  const std::lock_guard lock(mutex_);
  auto* const stream = new Stream(*this, key);
  if (streams_.size() > kStreamsMax) {
    stream->end({grpc::StatusCode::RESOURCE_EXHAUSTED, "there are too many streams already"});
  } else if (is_ending_) {
    stream->end(grpc::Status::OK);
  }
  stream->advance();
  return stream;
}

void ActivityStreams::end_all() {
  const std::lock_guard lock(mutex_);
  is_ending_ = true;
  for (const auto& [key, stream] : streams_) stream->end(grpc::Status::OK);
}

}  // namespace gantry::ops
