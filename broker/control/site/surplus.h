// SPDX-License-Identifier: Apache-2.0
// Saves the records that only this member has, before a rejoin truncates them. The files stay in
// the store's folder `surplus` until an operator deletes them. Log shard only.
#pragma once

#include "broker/control/context.h"
#include "replog/catch_up_reader.h"

namespace gantry::broker {

class Surplus {
 public:
  explicit Surplus(BrokerContext& context) : context_(context) {}

  // Begins or continues to save the log from `fork` on. Returns true once that is durable. With
  // `accepts_loss`, it omits records that are trimmed or corrupt.
  Result<bool> save(LogPosition fork, bool accepts_loss);
  void reset() { job_.reset(); }

  std::vector<std::string> files() const;
  Result<std::string> read(std::string_view file, std::int64_t offset) const;

 private:
  struct Job {
    LogPosition fork, next, end;
    std::unique_ptr<io::File> file;
    std::unique_ptr<replog::CatchUpReader> reader;
    std::int64_t size = 0;
    Result<bool> outcome = false;
  };

  Result<bool> copy(Job& job);
  Result<bool> skip_corrupt(Job& job, LogPosition at);

  BrokerContext& context_;
  const std::string folder_ = context_.config.store_path_root_dir + "/surplus";
  const std::string draft_ = folder_ + "/draft";
  std::unique_ptr<Job> job_;
};

}  // namespace gantry::broker
