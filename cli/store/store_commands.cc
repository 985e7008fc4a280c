// SPDX-License-Identifier: Apache-2.0
// gantry store: checks and converts the stores of Apache RocketMQ.
#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <utility>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/progress.h"
#include "cli/common/text.h"
#include "cli/store/dledger_conversion.h"
#include "cli/store/migration_check.h"
#include "config/host_facts.h"
#include "config/source.h"
#include "io/directory_lock.h"

namespace gantry::cli {
namespace {

struct CheckOptions {
  std::string config, directory;
  bool is_of_name_server = false;
};

struct ConvertOptions {
  std::string source, target, log;
};

Json findings_json(const MigrationFindings& findings) {
  Json list = Json::array();
  for (const auto& [verdict, what, remedy] : findings) {
    list.push_back({{"verdict", verdict_name(verdict)}, {"what", what}, {"remedy", remedy}});
  }
  return list;
}

void print_findings(Context& context, const MigrationFindings& findings) {
  for (const auto& [verdict, what, remedy] : findings) {
    context.env.out << fmt::format("{:<13} {}\n", verdict_name(verdict), printable(what));
    if (!remedy.empty()) context.env.out << fmt::format("{:<13} {}\n", "", printable(remedy));
  }
}

std::string store_named_in(const std::string& file) {
  std::string root = config::detect_host().home + "/store";
  for (const config::Entry& entry :
       config::load_entries(file).value_or(std::vector<config::Entry>())) {
    if (entry.key == "storePathRootDir")
      root = entry.value.substr(0, entry.value.find_last_not_of(" \t") + 1);
  }
  return root;
}

Outcome check_migration(Context& context, const CheckOptions& options) {
  if (options.config.empty() && (options.directory.empty() || options.is_of_name_server)) {
    return bad_usage("give a configuration file with --config, a store's directory, or both");
  }
  io::FileSystem& files = io::posix_file_system();
  MigrationFindings findings;
  if (!options.config.empty())
    findings = check_configuration(options.config, options.is_of_name_server);
  std::string root = options.directory;
  if (root.empty() && !options.is_of_name_server) {
    root = store_named_in(options.config);
    if (!files.exists(root).value_or(false))
      context.warn(fmt::format("there is no store in {} to check", std::exchange(root, {})));
  }
  if (!root.empty()) std::ranges::move(check_store(files, root), std::back_inserter(findings));
  std::ranges::stable_sort(findings, {}, &MigrationFinding::verdict);
  const bool is_ready = findings.front().verdict > Verdict::kConvert;
  if (context.options.json) {
    print_json(context, {{"ready", is_ready}, {"findings", findings_json(findings)}});
  } else {
    print_findings(context, findings);
  }
  if (is_ready) return {};
  return fail(ExitCode::kFailed, Cause::kForeignStore, "Gantry cannot take this over as it is",
              "Resolve the findings marked `blocks` and `convert`.");
}

// storePathDLedgerCommitLog moves only the log files. The rest stays in the directory dledger-ID.
bool names_log_files(io::FileSystem& files, const ConvertOptions& options) {
  return !options.log.empty() && !files.exists(options.log + "/data").value_or(false);
}

std::expected<std::string, Failure> find_dledger_directory(io::FileSystem& files,
                                                           const ConvertOptions& options) {
  if (!options.log.empty() && !names_log_files(files, options))
    return options.log.substr(0, options.log.find_last_not_of('/') + 1);
  const auto entries = GANTRY_TRY(files.list(options.source));
  std::vector<std::string> found;
  for (const io::DirectoryEntry& entry : entries) {
    if (entry.is_directory && entry.name.starts_with("dledger-"))
      found.push_back(options.source + '/' + entry.name);
  }
  if (found.size() == 1) return found.front();
  return fail(ExitCode::kFailed, Cause::kForeignStore,
              fmt::format("{} has {} directories named dledger-*; expected one", options.source,
                          found.size()),
              "Name it with --log. Gantry opens a store without DLedger as it is.");
}

// The source has a lock file, unless it is a copy. Taking the lock does not change that file.
std::expected<std::unique_ptr<io::DirectoryLock>, Failure> lock_if_used(
    io::FileSystem& files, const std::string& directory) {
  if (!files.exists(directory + "/lock").value_or(false)) return nullptr;
  auto lock = io::DirectoryLock::acquire(directory);
  if (lock) return *std::move(lock);
  if (lock.error().code != ErrorCode::kConflict) return nullptr;  // a read-only volume
  return fail(ExitCode::kFailed, Cause::kInUse, "a broker is using the store " + directory,
              "Stop all members of its group first.");
}

Outcome check_paths(const ConvertOptions& options) {
  std::error_code ignored;
  const auto resolved = [&](const std::string& path) {
    return (std::filesystem::weakly_canonical(std::filesystem::absolute(path, ignored), ignored) /
            "")
        .string();
  };
  const std::string source = resolved(options.source), target = resolved(options.target);
  if (!target.starts_with(source) && !source.starts_with(target)) return {};
  return bad_usage("the source and the target must not contain each other");
}

void report_conversion(Context& context, const ConvertOptions& options, const DledgerLog& log,
                       const Conversion& done, MigrationFindings findings) {
  if (done.end.is_torn)
    findings.push_back({Verdict::kNotMigrated, "an incomplete entry at the end of the log"});
  findings.push_back({Verdict::kNotMigrated,
                      "offset message ids, because log positions have changed",
                      "Find messages by their unique id or key. Queue offsets are the same."});
  if (context.options.json) {
    return print_json(context, {{"messages", done.messages},
                                {"ofDeletedTopics", done.of_deleted_topics},
                                {"term", done.end.term},
                                {"lastIndex", done.end.index},
                                {"committedIndex", log.committed_index()},
                                {"fileBytes", log.file_bytes()},
                                {"findings", findings_json(findings)}});
  }
  context.env.out << fmt::format(
      "Converted {} messages, up to entry {} of term {} (committed: {}).\n",
      format_count(done.messages), done.end.index, done.end.term, log.committed_index());
  print_findings(context, findings);
  context.env.out << fmt::format(
      "Start one broker with storePathRootDir={} and mappedFileSizeCommitLog={}, without "
      "enableDLegerCommitLog, and with only its own Raft address in raftInitialMembers.\n",
      printable(options.target), log.file_bytes());
}

Outcome convert_store(Context& context, const ConvertOptions& options) {
  io::FileSystem& files = io::posix_file_system();
  GANTRY_TRY(check_paths(options));
  const auto source_lock = GANTRY_TRY(lock_if_used(files, options.source));
  const auto target_lock = GANTRY_TRY(lock_if_used(files, options.target));
  MigrationFindings findings = check_store(files, options.source);
  for (const MigrationFinding& finding : findings) {
    if (finding.verdict == Verdict::kBlocks)
      return fail(ExitCode::kFailed, Cause::kForeignStore, finding.what, finding.remedy);
  }
  std::erase_if(findings, [](const auto& finding) { return finding.verdict == Verdict::kConvert; });
  const auto directory = GANTRY_TRY(find_dledger_directory(files, options));
  const auto failure = [](const Error& error) {
    if (error.code != ErrorCode::kCorrupt)
      return fail(ExitCode::kFailed, cause_of(error), error.message);
    return fail(ExitCode::kFailed, Cause::kDamagedLog, error.message,
                "Convert the store of another member.");
  };
  const auto log =
      DledgerLog::open(files, options.source, directory,
                       names_log_files(files, options) ? options.log : directory + "/data");
  if (!log) return failure(log.error());
  if (!log->other_leader().empty()) {
    context.warn(fmt::format("this member voted for {} last, whose store may have newer messages",
                             log->other_leader()));
  }
  Progress progress(context.env);
  const auto done =
      convert_dledger_store(files, options.source, *log, options.target,
                            [&](std::string_view phase, double share) -> Result<void> {
                              if (progress.due())
                                progress.update(fmt::format("{}: {:.0f} %", phase, 100 * share));
                              if (!context.env.stop.stop_requested()) return {};
                              return make_error(ErrorCode::kUnavailable, Cause::kPartlyDone,
                                                "interrupted; run the same command again");
                            });
  progress.clear();
  if (!done) return failure(done.error());
  report_conversion(context, options, *log, *done, std::move(findings));
  return {};
}

}  // namespace

void add_store_commands(Command app, Context& context) {
  Command family = add_family(app, "store", "Check or convert a store of Apache RocketMQ offline");
  auto check = std::make_shared<CheckOptions>();
  Command command = add_command(family, context, "check",
                                "Show what Gantry takes over; exit code 1 if something blocks it",
                                "  gantry store check --config broker.conf\n"
                                "  gantry store check /data/store\n",
                                [&context, check] { return check_migration(context, *check); });
  command
      .add_option("directory", check->directory,
                  "Directory of the store (default: storePathRootDir of --config)")
      .type_name("DIR");
  command.add_option("-c,--config", check->config, "Configuration file of a broker")
      .type_name("FILE");
  command.add_flag("--of-namesrv", check->is_of_name_server, "The file is a NameServer's");

  auto convert = std::make_shared<ConvertOptions>();
  command = add_command(family, context, "convert",
                        "Convert the stopped store of a DLedger group's last leader",
                        "  gantry store convert /data/store /data/gantry\n",
                        [&context, convert] { return convert_store(context, *convert); });
  command
      .add_option("source", convert->source, "The member's storePathRootDir, which is not changed")
      .required()
      .type_name("DIR");
  command.add_option("target", convert->target, "An empty or new directory")
      .required()
      .type_name("NEW_DIR");
  command
      .add_option("--log", convert->log,
                  "The value of storePathDLedgerCommitLog, or the directory dledger-ID")
      .type_name("DIR");
}

}  // namespace gantry::cli
