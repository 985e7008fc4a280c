// SPDX-License-Identifier: Apache-2.0
// Runs seeds of the feature simulator (docs/internals/simulation.md).
#include <fmt/core.h>
#include <sys/random.h>

#include <CLI/CLI.hpp>
#include <fstream>

#include "base/rare_branch.h"
#include "tests/sim/features/run.h"

namespace gantry::featuresim {

namespace {

struct Options {
  std::uint64_t seeds = 100, first = 1, fresh = 0, sets = 0;
  std::string list, features, needed;
  bool until_failure = false, logs = false, coverage = false, keeps_features = false;
  bool verbose = false;
};

Features parse_features(const std::string& text) {
  Features features;
  std::istringstream names(text);
  for (std::string name; std::getline(names, name, ',');) {
    const auto* const found = std::ranges::find(kFeatureNames, name);
    if (found == kFeatureNames.end() && name != "none")
      throw std::runtime_error(fmt::format("'{}' is none of {}", name, names_of(~Features())));
    if (name != "none") features[static_cast<std::size_t>(found - kFeatureNames.begin())] = true;
  }
  return features;
}

std::vector<RunOptions> chosen_runs(const Options& options) {
  std::vector<RunOptions> runs;
  const auto add = [&](std::uint64_t seed, const std::string& features, bool has_sets = false) {
    runs.push_back(
        {seed,
         features.empty() ? draw_features(seed, has_sets) : consistent(parse_features(features)),
         options.logs});
  };
  for (std::uint64_t i = 0; i < options.seeds; ++i) add(options.first + i, options.features);
  for (std::uint64_t i = 0; i < options.sets; ++i) add(options.first + i, options.features, true);
  std::ifstream file(options.list);
  for (std::string line, seed, features; std::getline(file, line);) {
    if (!line.starts_with('#') && std::istringstream(line) >> seed >> features)
      add(std::stoull(seed), features);
  }
  for (std::uint32_t i = 0, seed = 0; i < options.fresh && getrandom(&seed, sizeof seed, 0) > 0;
       ++i)
    add(seed, options.features, i % 10 == 9);
  const Features needed = parse_features(options.needed);
  std::erase_if(runs, [&](const RunOptions& run) { return (needed & ~run.features).any(); });
  return runs;
}

// Removes features and faults for as long as the same promise is broken.
void shrink(RunOptions& run, RunReport& report) {
  for (Features before; std::exchange(before, run.features) != run.features;) {
    for (std::size_t i = run.features.size(); i-- > 0;) {
      if (!run.features[i]) continue;
      const RunOptions smaller{run.seed, consistent(Features(run.features).reset(i))};
      RunReport tried = run_in_child(smaller);
      if (tried.promise != report.promise) continue;
      run = smaller;
      report = std::move(tried);
    }
  }
}

bool can_combine(std::size_t one, std::size_t other) {
  return std::ranges::any_of(std::array{false, true}, [&](bool has_sets) {
    const Features most = consistent(Features().set().set(kSets, has_sets));
    return most[one] && most[other];
  });
}

// Returns how many pairs, faults and branches no seed has reached.
int report_coverage(const std::vector<RunReport>& reports, bool in_full) {
  int missed = 0;
  const auto count = [&](std::string_view name, const auto& is_reached) {
    const auto seeds = std::ranges::count_if(reports, is_reached);
    missed += seeds == 0 ? 1 : 0;
    if (in_full) fmt::print("{:>6} {}\n", seeds == 0 ? "NEVER" : std::to_string(seeds), name);
  };
  for (std::size_t one = 0; one < kFeatureCount; ++one) {
    if (one >= kKills)
      count(kFeatureNames[one], [&](const RunReport& run) { return run.used[one]; });
    for (std::size_t other = one + 1; other < kKills; ++other) {
      if (!can_combine(one, other)) continue;
      count(names_of(Features().set(one).set(other)),
            [&](const RunReport& run) { return run.used[one] && run.used[other]; });
    }
  }
  for (const RareBranch* branch = RareBranch::first; branch != nullptr; branch = branch->next)
    count(branch->name, [&](const RunReport& run) { return run.branches.contains(branch->name); });
  fmt::print("{} pairs of features, faults and rare branches were not reached\n", missed);
  return missed;
}

int run_all(const Options& options) {
  std::vector<RunReport> passed;
  int failed = 0;
  for (RunOptions run : chosen_runs(options)) {
    RunReport report = run_in_child(run);
    if (passed.empty() && report.promise.empty() &&
        run_in_child({run.seed, run.features}).trace != report.trace) {
      report.promise = "determinism";
      report.details = "a second run went another way\n";
    }
    if (report.promise.empty()) {
      if (options.verbose) fmt::print("seed {} trace {:016x}\n", run.seed, report.trace);
      passed.push_back(std::move(report));
      continue;
    }
    if (++failed == 1 && !options.keeps_features && !options.logs) shrink(run, report);
    fmt::print(
        "seed {0} FAILED: {1}: {2}again: ./dev sim --features --seeds 1 --seed {0} --with {3}\n",
        run.seed, report.promise, report.details,
        run.features.any() ? names_of(run.features) : "none");
    if (options.until_failure) break;
  }
  if (report_coverage(passed, options.coverage) > 0 && options.coverage) ++failed;
  fmt::print("{} passed, {} failed\n", passed.size(), failed);
  return failed == 0 && !passed.empty() ? 0 : 1;
}

}  // namespace

}  // namespace gantry::featuresim

int main(int argc, char** argv) try {
  CLI::App app{"Runs a cluster with random features, clients and faults in virtual time."};
  gantry::featuresim::Options options;
  app.add_option("--seeds", options.seeds, "How many seeds, from --seed on");
  app.add_option("--seed", options.first, "The first seed");
  app.add_option("--sets", options.sets, "How many seeds with several broker sets, from --seed on");
  app.add_option("--fresh", options.fresh,
                 "How many more seeds, chosen at random; every tenth has several sets");
  app.add_option("--list", options.list,
                 "A file with more runs: a seed and its features on each line")
      ->check(CLI::ExistingFile);
  app.add_option("--with", options.features,
                 "These features and faults, instead of the seed's own");
  app.add_option("--needs", options.needed, "Skip the seeds that lack one of these features");
  app.add_flag("--until-failure", options.until_failure, "Stop after the first failure");
  app.add_flag("--no-shrink", options.keeps_features, "Do not reduce the first failure");
  app.add_flag("--coverage", options.coverage,
               "List what the seeds reach, and fail if they miss something");
  app.add_flag("--verbose", options.verbose, "Print each seed's trace, to compare two builds");
  app.add_flag("--logs", options.logs, "Print what the servers log");
  CLI11_PARSE(app, argc, argv);
  return gantry::featuresim::run_all(options);
} catch (const std::exception& error) {
  std::fprintf(stderr, "feature_sim: %s\n", error.what());
  return 2;
}
