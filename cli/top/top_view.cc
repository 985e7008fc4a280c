// SPDX-License-Identifier: Apache-2.0
#include "cli/top/top_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>

#include "cli/common/refusal.h"
#include "cli/common/table.h"
#include "cli/common/text.h"

namespace gantry::cli {
namespace {

constexpr std::size_t kAroundRows = 3;  // a table's blank line, titles and "N more"

std::string rate(double per_s) { return fmt::format("{:.1f}", per_s); }

std::string sets_text(const std::vector<SetRow>& sets) {
  Table table({{"BROKER SET"},
               {"LEADER"},
               {"MEMBERS", Align::kRight},
               {"IN/S", Align::kRight},
               {"OUT/S", Align::kRight},
               {"DISK", Align::kRight}});
  for (const SetRow& set : sets) {
    std::vector<std::string> row = {set.name, set.leader.empty() ? "none" : set.leader,
                                    std::to_string(set.members)};
    if (!set.error.empty()) {
      row.emplace_back(is_access_refusal(set.error) ? "no permission" : "no response");
    } else if (!set.leader.empty()) {
      row.insert(row.end(), {rate(set.in_per_s), rate(set.out_per_s),
                             fmt::format("{:.0f} %", 100 * set.disk_ratio)});
    }
    table.add(std::move(row));
  }
  return table.text();
}

// Formats the first `rows_max` rows, followed by the number of omitted ones.
template <class Row, class AddRow>
std::string cut_table(Table table, const std::vector<Row>& rows, std::size_t rows_max,
                      AddRow add_row) {
  const std::size_t shown = std::min(rows.size(), rows_max);
  for (std::size_t i = 0; i < shown; ++i) add_row(table, rows[i]);
  std::string text = '\n' + table.text();
  if (shown < rows.size()) text += fmt::format("{} more\n", rows.size() - shown);
  return text;
}

std::string topics_text(const std::vector<TopicRow>& topics, std::size_t rows_max) {
  return cut_table(Table({{"TOPIC"}, {"IN/S", Align::kRight}, {"MESSAGES", Align::kRight}}), topics,
                   rows_max, [](Table& table, const TopicRow& topic) {
                     table.add({topic.topic, topic.in_per_s ? rate(*topic.in_per_s) : "-",
                                format_count(topic.messages)});
                   });
}

std::string groups_text(const std::vector<GroupRow>& groups, std::size_t rows_max) {
  return cut_table(Table({{"GROUP"}, {"LAG", Align::kRight}, {"OUT/S", Align::kRight}}), groups,
                   rows_max, [](Table& table, const GroupRow& group) {
                     table.add({group.group, format_count(group.lag), rate(group.out_per_s)});
                   });
}

}  // namespace

void sort_page(TopPage& page, TopOrder order) {
  const bool names = order == TopOrder::kNames;
  std::ranges::sort(page.topics, {}, [names](const TopicRow& t) {
    const double in_per_s = names ? 0 : -t.in_per_s.value_or(0);
    const std::int64_t messages = names ? 0 : -t.messages;
    return std::tuple(in_per_s, messages, t.topic);
  });
  std::ranges::sort(page.groups, {}, [names](const GroupRow& g) {
    return std::tuple(names ? 0 : -g.lag, names ? 0 : -g.out_per_s, g.group);
  });
}

// Topics and groups share the lines that the broker sets leave. Either may use the other's surplus.
std::string page_text(const TopPage& page, std::size_t lines_max) {
  const std::size_t used = 1 + page.sets.size() + 2 * kAroundRows;
  const std::size_t room = lines_max > used ? lines_max - used : 0;
  const std::size_t groups =
      std::min(page.groups.size(), room - std::min(room / 2, page.topics.size()));
  return sets_text(page.sets) + topics_text(page.topics, room - groups) +
         groups_text(page.groups, groups);
}

}  // namespace gantry::cli
