// SPDX-License-Identifier: Apache-2.0
// The file the broker's configuration came from, to which changes at run time are written back:
// comments, order and all other keys stay as they are. Shard only; the file is read and written on
// a thread of its own.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "base/result.h"
#include "config/load.h"
#include "config/ports.h"
#include "config/source.h"
#include "io/file_system.h"
#include "runtime/loop.h"

namespace gantry::broker {

class ConfigFile {
 public:
  using Done = std::move_only_function<void(Result<void>)>;

  // `inputs`: what the configuration was read from. Without a file nothing is kept, and store()
  // says so.
  ConfigFile(io::FileSystem& files, runtime::Loop& loop, config::Inputs inputs);
  ~ConfigFile();  // finishes what was begun; `done`s that have not run are dropped
  ConfigFile(const ConfigFile&) = delete;
  ConfigFile& operator=(const ConfigFile&) = delete;

  // All of them or none, in the order of the calls; the old or the new file, never a mixture.
  // Errors: kInvalidArgument when the broker would not start with the file that comes of it,
  // kUnavailable without a file, kUnsupported (the file's layout), those of the disk.
  // `held`: the ports of the running broker. Any other port that the change brings must be free.
  void store(std::vector<config::Entry> entries, std::vector<config::NamedPort> held, Done done);

 private:
  io::FileSystem& files_;
  runtime::Loop& loop_;
  const config::Inputs inputs_;
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;
};

}  // namespace gantry::broker
