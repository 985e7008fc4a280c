// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/helm.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include "base/base64.h"
#include "json/fields.h"
#include "operator/clusters/installer.h"
#include "process/subprocess.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kComplaintMax = 2000;

Result<void> write_file(const std::filesystem::path& path, const std::string& content) {
  std::error_code ignored;  // the write below reports any failure
  std::filesystem::create_directories(path.parent_path(), ignored);
  std::ofstream file(path, std::ios::binary);
  file << content;
  file.close();
  if (!file) return make_error(ErrorCode::kIo, "cannot write " + path.string());
  return {};
}

Json kubeconfig(const kube::ServiceAccount& account, const kube::ApiClientOptions& identity) {
  const std::string host = account.host.contains(':') ? "[" + account.host + "]" : account.host;
  const auto named = [](const char* field, Json value) {
    return Json::array({{{"name", "own"}, {field, std::move(value)}}});
  };
  return {{"apiVersion", "v1"},
          {"kind", "Config"},
          {"current-context", "own"},
          {"contexts", named("context", {{"cluster", "own"}, {"user", "own"}})},
          {"clusters",
           named("cluster", {{"server", "https://" + host + ":" + std::to_string(account.port)},
                             {"certificate-authority", account.ca_file}})},
          {"users", named("user", {{"tokenFile", account.token_file},
                                   {"as", identity.as_user},
                                   {"as-groups", Json::array({identity.as_group})}})}};
}

// A server-side apply would fail on each field that kubectl or the repair of drift has taken over,
// and would not remove such a field.
std::vector<std::string> upgrade_arguments(const HelmTarget& target) {
  return {"upgrade",     target.release,     "--install",          "--reset-values",
          "--skip-crds", "--history-max=20", "--server-side=false"};
}

}  // namespace

Result<void> write_chart(const Json& chart, const std::string& directory) {
  const std::filesystem::path root = directory;
  for (const char* list : {"/templates", "/files"}) {
    for (const Json& file : array_at(chart, list)) {
      const std::filesystem::path name =
          std::filesystem::path(text_at(file, "/name")).lexically_normal();
      const auto content = from_base64(text_at(file, "/data"));
      if (!content || name.empty() || name.is_absolute() || *name.begin() == "..")
        return make_error(ErrorCode::kCorrupt,
                          "the release's chart has an invalid file: " + name.string());
      GANTRY_TRY(write_file(root / name, *content));
    }
  }
  // JSON is valid YAML.
  GANTRY_TRY(write_file(root / "Chart.yaml", value_at(chart, "/metadata").dump()));
  GANTRY_TRY(write_file(root / "values.yaml", value_at(chart, "/values").dump()));
  const std::string schema = from_base64(text_at(chart, "/schema")).value_or("");
  return schema.empty() ? Result<void>() : write_file(root / "values.schema.json", schema);
}

std::string helm_complaint(const std::string& output) {
  // Helm first logs a warning that quotes the error, so look only at the start of a line.
  const std::size_t error = ("\n" + output).find("\nError: ");
  std::string text = output.substr(error == std::string::npos ? 0 : error);
  for (const std::string_view prefix : {"Error: ", "INSTALLATION FAILED: ", "UPGRADE FAILED: "}) {
    if (text.starts_with(prefix)) text.erase(0, prefix.size());
  }
  if (const std::size_t end = text.find("): ");
      text.starts_with("execution error at (") && end != std::string::npos)
    text.erase(0, end + 3);
  std::istringstream words(text);
  std::string line;
  for (std::string word; words >> word && line.size() < kComplaintMax;) {
    line += (line.empty() ? "" : " ") + word;
  }
  return line;
}

HelmProgram::HelmProgram(const config::ClusterOperatorConfig& config, kube::ServiceAccount account)
    : config_(config), account_(std::move(account)) {}

Result<Release> HelmProgram::render(const HelmTarget& target, const HelmInput& input) {
  std::vector<std::string> arguments = upgrade_arguments(target);
  arguments.insert(arguments.end(), {"--dry-run=server", "--output=json"});
  const auto output = GANTRY_TRY(run(target, &input, std::move(arguments)));
  return parse_release(output);
}

Result<void> HelmProgram::upgrade(const HelmTarget& target, const HelmInput& input) {
  std::vector<std::string> arguments = upgrade_arguments(target);
  if (!input.runs_hooks) arguments.emplace_back("--no-hooks");
  GANTRY_TRY(run(target, &input, std::move(arguments)));
  return {};
}

Result<void> HelmProgram::uninstall(const HelmTarget& target) {
  GANTRY_TRY(run(target, nullptr, {"uninstall", target.release}));
  return {};
}

Result<std::string> HelmProgram::run(const HelmTarget& target, const HelmInput* input,
                                     std::vector<std::string> arguments) {
  while (!slots_.try_acquire_for(std::chrono::milliseconds(100))) {
    if (target.cancelled()) return make_error(ErrorCode::kBusy, "Helm was not started");
  }
  bool is_waiting = false;
  HelmTarget watched = target;
  watched.cancelled = [&] {
    if (target.cancelled()) return true;
    if (is_waiting || !target.waits_for_hook || !target.waits_for_hook()) return false;
    is_waiting = waiting_slots_.try_acquire();
    if (is_waiting) slots_.release();
    return !is_waiting;
  };
  std::string directory = config_.work_path + "/helm-XXXXXX";
  Result<std::string> output =
      make_error(ErrorCode::kIo, "cannot create a directory in " + config_.work_path);
  if (mkdtemp(directory.data()) != nullptr) {
    output = run_in(directory, watched, input, std::move(arguments));
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
  }
  is_waiting ? waiting_slots_.release() : slots_.release();
  ++(output ? successes_ : failures_);
  if (!output) output.error().message = helm_complaint(output.error().message);
  return output;
}

Result<std::string> HelmProgram::run_in(const std::string& directory, const HelmTarget& target,
                                        const HelmInput* input,
                                        std::vector<std::string> arguments) const {
  const Json access = kubeconfig(account_, installer_api_options(config_, target.name_space));
  GANTRY_TRY(write_file(directory + "/kubeconfig", access.dump()));
  if (input != nullptr) {
    if (input->chart_of != nullptr)
      GANTRY_TRY(write_chart(input->chart_of->chart, directory + "/chart"));
    GANTRY_TRY(write_file(directory + "/values.json", input->values.dump()));
    arguments.push_back(input->chart_of != nullptr ? directory + "/chart" : config_.chart_path);
    arguments.push_back("--values=" + directory + "/values.json");
  }
  arguments.insert(arguments.begin(), config_.helm_path);
  arguments.push_back("--namespace=" + target.name_space);
  arguments.push_back("--timeout=" + std::to_string(config_.helm_timeout_ms) + "ms");
  // With its default rate limit, Helm spends most of its time waiting.
  return process::run_program(
      {.arguments = std::move(arguments),
       .environment = {"HOME=" + directory, "KUBECONFIG=" + directory + "/kubeconfig",
                       "HELM_QPS=50"},
       .cancelled = target.cancelled});
}

}  // namespace gantry::ops
