// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/config_file.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/text_file.h"
#include "config/broker_config.h"
#include "config/changes.h"
#include "net/free_port.h"

namespace gantry::broker {
namespace {

constexpr std::size_t kFileBytesMax = 1 << 20;

// Resolves symbolic links, so that saving replaces the target file and not the link.
std::string without_links(const std::string& path) {
  std::error_code failed;
  const auto real = std::filesystem::canonical(path, failed);
  return failed ? path : real.string();
}

bool is_secret(const config::Entry& entry) {
  return std::ranges::any_of(config::broker_options(), [&](const config::OptionSpec& option) {
    return option.secret && option.key == entry.key;
  });
}

// Creates an empty temporary file with the permissions of `path`, but none for other users if it
// gets a secret. A leftover file is not reused, because a process that still has it open could read
// the passwords written to it.
Result<void> prepare_replacement(const std::string& path, bool gets_secret) {
  const std::string temporary = path + std::string(io::kTemporarySuffix);
  ::unlink(temporary.c_str());
  const int file = ::open(temporary.c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, S_IWUSR);
  const mode_t kept = gets_secret ? S_IRWXU | S_IRWXG : ACCESSPERMS;
  struct stat old{};
  const bool is_ready = file >= 0 && ::stat(path.c_str(), &old) == 0 &&
                        ::fchmod(file, (old.st_mode & kept) | S_IWUSR) == 0;
  const std::error_code error(errno, std::generic_category());
  if (file >= 0) ::close(file);
  if (is_ready) return {};
  return make_error(ErrorCode::kIo, fmt::format("{}: {}", temporary, error.message()));
}

Result<void> check_next_start(const config::Inputs& inputs, const std::string& before,
                              const std::string& after,
                              const std::vector<config::NamedPort>& held) {
  auto ports = config::check_broker_file(inputs, after);
  if (!ports) return make_error(ErrorCode::kInvalidArgument, ports.error().message);
  if (const auto earlier = config::check_broker_file(inputs, before)) {
    ports = config::added_ports(*earlier, *std::move(ports));
  }
  for (const auto& [key, address, port] : config::added_ports(held, *std::move(ports))) {
    GANTRY_TRY(net::check_port_is_free(key, address, port));
  }
  return {};
}

Result<void> edit(io::FileSystem& files, const config::Inputs& inputs,
                  const std::vector<config::Entry>& entries,
                  const std::vector<config::NamedPort>& held) {
  const std::string& path = inputs.file;
  const std::string target = without_links(path);
  auto text = io::read_file(files, target, kFileBytesMax);
  if (!text) return std::unexpected(text.error());
  text = decode_text(*text);  // the file is written back as UTF-8
  if (!text) return std::unexpected(text.error());
  const std::string before = *text;
  for (const config::Entry& entry : entries) {
    auto edited = config::set_value(*text, config::syntax_of(path), entry.key, entry.value);
    if (!edited) {
      return make_error(edited.error().code, fmt::format("{}: {}", path, edited.error().message));
    }
    text = std::move(edited);
  }
  if (*text == before) return {};
  GANTRY_TRY(check_next_start(inputs, before, *text, held));
  GANTRY_TRY(prepare_replacement(target, std::ranges::any_of(entries, is_secret)));
  return io::write_file_atomically(files, target, *text);
}

}  // namespace

ConfigFile::ConfigFile(io::FileSystem& files, runtime::Loop& loop, config::Inputs inputs)
    : files_(files), loop_(loop), inputs_(std::move(inputs)) {}

ConfigFile::~ConfigFile() { lifetime_.end(); }

void ConfigFile::store(std::vector<config::Entry> entries, std::vector<config::NamedPort> held,
                       Done done) {
  if (inputs_.file.empty()) {
    return done(make_error(ErrorCode::kUnavailable, "the broker was started without --config"));
  }
  if (!worker_) worker_ = loop_.make_worker("config-file");
  worker_->post([this, entries = std::move(entries), held = std::move(held),
                 done = lifetime_.guard(std::move(done))]() mutable {
    auto result = edit(files_, inputs_, entries, held);
    loop_.post([done = std::move(done), result = std::move(result)]() mutable {
      done(std::move(result));
    });
  });
}

}  // namespace gantry::broker
