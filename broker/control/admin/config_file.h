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

  // `inputs` are the sources of the configuration. If they include no file, store() fails.
  ConfigFile(io::FileSystem& files, runtime::Loop& loop, config::Inputs inputs);
  ~ConfigFile();  // completes pending writes, but drops their callbacks
  ConfigFile(const ConfigFile&) = delete;
  ConfigFile& operator=(const ConfigFile&) = delete;

  // Writes all entries atomically; calls are processed in order. `held` lists the running broker's
  // ports; any other port that the change adds must be free. Fails with kInvalidArgument if the
  // broker would not start with the new file, kUnavailable without a file, kUnsupported if the
  // file's layout cannot be edited, or a disk error.
  void store(std::vector<config::Entry> entries, std::vector<config::NamedPort> held, Done done);

 private:
  io::FileSystem& files_;
  runtime::Loop& loop_;
  const config::Inputs inputs_;
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> worker_;
};

}  // namespace gantry::broker
