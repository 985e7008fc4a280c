// SPDX-License-Identifier: Apache-2.0
#include "cli/common/summary_source.h"

#include <algorithm>
#include <utility>

namespace gantry::cli {

SummarySource::SummarySource(Context& context, std::string address, std::vector<std::string> topics,
                             std::vector<std::string> groups, bool with_ages)
    : context_(context),
      address_(std::move(address)),
      with_ages_(with_ages),
      topics_{std::move(topics)},
      groups_{std::move(groups)} {}

std::string SummarySource::Names::take_batch(const std::string& name) {
  const auto rest = std::span(all).subspan(next);
  const auto first = std::ranges::find(rest, name);
  const auto batch = std::span(first, rest.end());
  std::string text;
  for (const std::string& each :
       batch.first(std::min(batch.size(), protocol::SummariesHeader::kNamesMax))) {
    text.append(each).push_back(';');
  }
  if (first != rest.end()) next += static_cast<std::size_t>(first - rest.begin()) + 1;
  return text;
}

// After any failure, the per-name requests reveal which name caused it.
void SummarySource::ask(const protocol::SummariesHeader& wanted) {
  if (wanted.topics.empty() && wanted.groups.empty()) return;
  auto answer = context_.broker(address_).summaries(wanted);
  has_bulk_request_ = answer.has_value();
  if (!answer) return;
  known_.topics.merge(answer->topics);
  known_.groups.merge(answer->groups);
}

Result<protocol::TopicSummary> SummarySource::topic(const std::string& name) {
  if (has_bulk_request_ && !known_.topics.contains(name)) {
    ask({.topics = topics_.take_batch(name), .groups = {}});
  }
  if (auto known = known_.topics.extract(name)) return std::move(known.mapped());
  const auto stats = GANTRY_TRY(context_.broker(address_).topic_stats(name));
  protocol::TopicSummary summary;
  for (const auto& [queue, offsets] : stats.offset_table) {
    summary.min_offsets.push_back(offsets.min_offset);
    summary.max_offsets.push_back(offsets.max_offset);
  }
  return summary;
}

std::optional<protocol::GroupSummary> SummarySource::group(const std::string& name) {
  if (has_bulk_request_ && !known_.groups.contains(name)) {
    ask({.topics = {}, .groups = groups_.take_batch(name), .with_ages = with_ages_});
  }
  if (const auto known = known_.groups.extract(name)) return known.mapped();
  return std::nullopt;
}

}  // namespace gantry::cli
