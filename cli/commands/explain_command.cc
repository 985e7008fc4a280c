// SPDX-License-Identifier: Apache-2.0
// gantry explain: the cause and the remedy of an error, by the number in its message.
#include <fmt/core.h>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "errors/catalogue.h"

namespace gantry::cli {
namespace {

Json json_of(const errors::Entry& entry) {
  return {{"number", number_of(entry.cause)},
          {"title", entry.title},
          {"cause", entry.why},
          {"remedy", entry.remedy},
          {"page", entry.page}};
}

Outcome list_errors(Context& context) {
  Json sections = Json::array();
  Table table({{"NUMBER"}, {"ERROR"}});
  for (const errors::Section& section : errors::catalogue()) {
    Json entries = Json::array();
    for (const errors::Entry& entry : section.entries) {
      entries.push_back(json_of(entry));
      table.add({number_of(entry.cause), std::string(entry.title)});
    }
    sections.push_back({{"title", section.title}, {"errors", std::move(entries)}});
  }
  if (context.options.json) {
    print_json(context, {{"sections", std::move(sections)}});
  } else {
    context.env.out << table.text();
  }
  return {};
}

Outcome explain(Context& context, const std::string& text) {
  const std::optional<Cause> cause = parse_cause(text);
  if (!cause) return bad_usage(fmt::format("'{}': expected a number such as GTY-201", text));
  const errors::Entry* const entry = errors::find_entry(*cause);
  if (entry == nullptr) {
    return fail(ExitCode::kNotFound, Cause::kNotFound,
                fmt::format("this release has no error {}", number_of(*cause)),
                "If a server has reported it, use the tool of that server's release.");
  }
  if (context.options.json) {
    print_json(context, json_of(*entry));
    return {};
  }
  context.env.out << fmt::format("{}: {}\n\n{}\n\n{}\n", number_of(*cause), entry->title,
                                 entry->why, entry->remedy);
  if (!entry->page.empty()) context.env.out << "\nRead more in docs/" << entry->page << '\n';
  return {};
}

}  // namespace

void add_explain_command(Command app, Context& context) {
  auto number = std::make_shared<std::string>();
  Command command =
      add_command(app, context, "explain", "Show the cause and remedy of an error",
                  "  gantry explain GTY-201\n"
                  "  gantry explain            all numbers\n",
                  [&context, number] {
                    return number->empty() ? list_errors(context) : explain(context, *number);
                  });
  command.add_option("number", *number, "The number in the error message, or the whole message")
      .type_name("NUMBER");
}

}  // namespace gantry::cli
