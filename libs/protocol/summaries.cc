// SPDX-License-Identifier: Apache-2.0
#include "protocol/summaries.h"

#include "protocol/body_codec.h"

namespace gantry::protocol {

template <class F, Is<TopicSummary> T>
void describe(F& f, T& t) {
  f("isStatic", t.is_static);
  f("maxOffsets", t.max_offsets);
  f("minOffsets", t.min_offsets);
  f("orderedBy", t.ordered_by);
}

template <class F, Is<GroupSummary> T>
void describe(F& f, T& t) {
  f("consumeTps", t.consume_tps);
  f("hasSymptoms", t.has_symptoms);
  f("lag", t.lag);
  f("missed", t.missed);
  f("oldestTimestamp", t.oldest_ms);
  f("online", t.online);
  f("retainedLag", t.retained_lag);
}

template <class F, Is<GroupLoad> T>
void describe(F& f, T& t) {
  f("broadcasts", t.broadcasts);
  f("consumers", t.consumers);
  f("delivered", t.delivered);
  f("lag", t.lag);
  f("liteTopics", t.lite_topics);
  f("queues", t.queues);
  f("ready", t.ready);
  f("redelivered", t.redelivered);
  f("sharesQueues", t.shares_queues);
  f("stored", t.stored);
  f("throttled", t.is_throttled);
}

template <class F, Is<Summaries> T>
void describe(F& f, T& t) {
  f("groups", t.groups);
  f("loads", t.loads);
  f("term", t.term);
  f("topics", t.topics);
}

std::string Summaries::to_json() const { return encode_body(*this); }

Result<Summaries> Summaries::from_json(std::string_view body) {
  auto summaries = decode_body<Summaries>("Summaries", body);
  if (!summaries) return summaries;
  for (const auto& [name, topic] : summaries->topics) {
    if (topic.min_offsets.size() == topic.max_offsets.size()) continue;
    return make_error(ErrorCode::kCorrupt, "Summaries: offset lists of different lengths");
  }
  return summaries;
}

}  // namespace gantry::protocol
