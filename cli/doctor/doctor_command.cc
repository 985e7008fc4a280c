// SPDX-License-Identifier: Apache-2.0
// gantry doctor: reports a cluster's current and imminent problems.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/text.h"
#include "cli/doctor/doctor_rules.h"

namespace gantry::cli {
namespace {

struct DoctorOptions {
  std::string patience = "5m";
  std::string group;
  bool strict = false;
};

std::string_view severity_name(Severity severity) {
  constexpr std::array<std::string_view, 3> kNames = {"problem", "warning", "advice"};
  return kNames[std::to_underlying(severity)];
}

void print_for_programs(Context& context, const std::vector<Finding>& findings) {
  Json list = Json::array();
  for (const auto& [severity, check, subject, what, remedy] : findings) {
    list.push_back({{"severity", severity_name(severity)},
                    {"check", check},
                    {"subject", subject.text()},
                    {"subjectKind", subject.json_kind()},
                    {"subjectName", subject.name},
                    {"what", what},
                    {"remedy", remedy}});
  }
  print_json(context, {{"findings", list}});
}

void print_for_people(Context& context, const DoctorOptions& options, const Survey& survey,
                      const std::vector<Finding>& findings) {
  for (const auto& [severity, check, subject, what, remedy] : findings) {
    context.env.out << fmt::format("{}: {} [{}]\n  {}\n  Next: {}\n\n", severity_name(severity),
                                   printable(subject.text()), check, printable(what),
                                   printable(remedy));
  }
  if (!options.group.empty()) {
    context.env.out << fmt::format("Group: {}. Findings: {}.\n", printable(options.group),
                                   findings.size());
    return;
  }
  context.env.out << fmt::format("Brokers: {}. Topics: {}. Groups: {}. Findings: {}.\n",
                                 survey.brokers.size(), survey.topics.size(), survey.groups.size(),
                                 findings.size());
}

Outcome examine(Context& context, const DoctorOptions& options) {
  const auto patience = parse_duration(options.patience);
  if (!patience) return bad_usage("--max-wait: " + patience.error().message);
  const auto survey = GANTRY_TRY(options.group.empty() ? survey_cluster(context)
                                                       : survey_group(context, options.group));
  const std::vector<Finding> findings = diagnose(survey, patience->count());
  if (context.options.json) {
    print_for_programs(context, findings);
  } else {
    print_for_people(context, options, survey, findings);
  }
  context.env.out << std::flush;
  const Severity failing = options.strict ? Severity::kWarning : Severity::kProblem;
  if (findings.empty() || findings.front().severity > failing) return {};
  return fail(ExitCode::kFailed, Cause::kNeedsAttention,
              options.group.empty() ? "the cluster needs attention" : "the group needs attention");
}

}  // namespace

void add_doctor_command(Command app, Context& context) {
  auto options = std::make_shared<DoctorOptions>();
  Command command = add_command(app, context, "doctor", "Check the cluster for problems and risks",
                                "  gantry doctor\n"
                                "  gantry doctor --group billing\n"
                                "  gantry doctor --max-wait 30s --strict --json\n",
                                [&context, options] { return examine(context, *options); });
  command
      .add_option("--max-wait", options->patience,
                  "Warn if a message has been unconsumed for longer than this")
      .type_name("DURATION")
      .show_default();
  command.add_option("-g,--group", options->group, "Check only this consumer group")
      .not_empty()
      .type_name("GROUP");
  command.add_flag("--strict", options->strict, "Exit with code 1 on warnings, too");
}

}  // namespace gantry::cli
