// SPDX-License-Identifier: Apache-2.0
#include "index/open_files.h"

#include <utility>

namespace gantry::index {

void OpenFile::open(std::unique_ptr<io::File> file) {
  close();
  file_ = std::move(file);
  if (shared_ == nullptr) return;
  auto& by_use = shared_->by_use_;
  by_use.push_front(this);
  place_ = by_use.begin();
  if (by_use.size() > shared_->open_max_ && by_use.back() != this) by_use.back()->close();
}

io::File* OpenFile::use() {
  if (place_ && *place_ != shared_->by_use_.begin()) {
    shared_->by_use_.splice(shared_->by_use_.begin(), shared_->by_use_, *place_);
  }
  return file_.get();
}

void OpenFile::close() {
  file_.reset();
  if (!place_) return;
  shared_->by_use_.erase(*place_);
  place_.reset();
}

}  // namespace gantry::index
