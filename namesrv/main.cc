// SPDX-License-Identifier: Apache-2.0
// gantry-namesrv: the process around the NameServer.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>

#include "config/namesrv_config.h"
#include "config/source.h"
#include "io/file_system.h"
#include "memory/process_memory.h"
#include "namesrv/app.h"
#include "process/open_files.h"
#include "process/server.h"

namespace {

using gantry::config::NamesrvConfig;

bool has_secrets(const std::string& file) {
  const auto entries = gantry::config::load_entries(file);
  return entries && std::ranges::any_of(gantry::config::namesrv_options(), [&](const auto& option) {
           return option.secret &&
                  std::ranges::count(*entries, option.key, &gantry::config::Entry::key) > 0;
         });
}

// As RocketMQ: a NameServer started from a properties file stores changes at run time there, so
// that the next start has them. A YAML file is never rewritten; configStorePath then stays what it
// is.
void store_changes_in_config_file(const std::string& file, NamesrvConfig& config) {
  if (file.empty() || file.ends_with(".yaml") || file.ends_with(".yml")) return;
  const auto defaults = gantry::config::load_namesrv_config({});
  if (!defaults || config.config_store_path != defaults->config.config_store_path) return;
  std::error_code error;
  const auto absolute = std::filesystem::absolute(file, error);
  config.config_store_path = error ? file : absolute.string();
}

}  // namespace

int main(int argc, char** argv) {
  using gantry::namesrv::NamesrvApp;
  gantry::process::Server server("gantry-namesrv",
                                 "Gantry NameServer: route table of a RocketMQ-compatible cluster",
                                 "namesrv.conf");
  if (const auto exit_code = server.parse(argc, argv, gantry::process::RocketmqScript::kNamesrv)) {
    return *exit_code;
  }
  server.set_boot_message("The Name Server boot success. serializeType=JSON");
  const auto load = [&] {
    auto loaded = gantry::config::load_namesrv_config(server.inputs());
    if (!loaded) return loaded;
    store_changes_in_config_file(server.inputs().file, loaded->config);
    // Passwords are never written, so a file that has some must not be replaced.
    std::string& store = loaded->config.config_store_path;
    if (has_secrets(store)) store += ".changed";
    return loaded;
  };
  return server.run(
      load, &NamesrvConfig::bind_address,
      [](NamesrvConfig config) {
        gantry::process::raise_open_files_limit();
        gantry::memory::return_large_blocks_at_once();
        return std::make_unique<NamesrvApp>(std::move(config));
      },
      &NamesrvApp::remoting_port);
}
