// SPDX-License-Identifier: Apache-2.0
// One list of a snapshot while it is being encoded, and the cursors over the tables. The
// concatenated sections form one proto::Snapshot. Private to libs/state.
#pragma once

#include <cassert>
#include <cstdlib>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "state.pb.h"
#include "state/state_encoder.h"

namespace gantry::state {

// A cursor over the rows of a table, in the order of their keys. After the table has changed, only
// seek() may be called.
class Rows {
 public:
  virtual ~Rows() = default;
  virtual bool at_end() const = 0;
  virtual void next() = 0;
  virtual void encode(proto::Snapshot& out) const = 0;
  // Only for tables whose rows are kept one by one.
  virtual RowKey key() const { std::abort(); }
  virtual void seek(const RowKey& /*first*/) { std::abort(); }
};

template <class Container, class Encode>
class PlainRows : public Rows {
 public:
  PlainRows(const Container& table, Encode encode_row)
      : table_(table), at_(table.begin()), encode_(std::move(encode_row)) {}
  bool at_end() const final { return at_ == table_.end(); }
  void next() final { ++at_; }
  void encode(proto::Snapshot& out) const final { encode_(*at_, out); }

 protected:
  const Container& table_;
  typename Container::const_iterator at_;

 private:
  Encode encode_;
};

// `Keys::of(row)` is a row's key, and `Keys::in_table(key)` is what the container compares.
template <class Keys, class Container, class Encode>
class KeyedRows final : public PlainRows<Container, Encode> {
 public:
  using PlainRows<Container, Encode>::PlainRows;
  RowKey key() const override { return Keys::of(*this->at_); }
  void seek(const RowKey& first) override {
    this->at_ = this->table_.lower_bound(Keys::in_table(first));
  }
};

// The rows of a map of maps, both by name.
template <class Container, class Encode>
class NestedRows final : public Rows {
 public:
  NestedRows(const Container& table, Encode encode_row)
      : table_(table), outer_(table.begin()), encode_(std::move(encode_row)) {
    enter();
  }
  bool at_end() const override { return outer_ == table_.end(); }
  void next() override {
    if (++inner_ != outer_->second.end()) return;
    ++outer_;
    enter();
  }
  void encode(proto::Snapshot& out) const override {
    encode_(outer_->first, inner_->first, inner_->second, out);
  }
  RowKey key() const override { return {outer_->first, inner_->first, 0}; }
  void seek(const RowKey& first) override {
    outer_ = table_.lower_bound(std::get<0>(first));
    if (!at_end() && outer_->first == std::get<0>(first)) {
      inner_ = outer_->second.lower_bound(std::get<1>(first));
      if (inner_ != outer_->second.end()) return;
      ++outer_;
    }
    enter();
  }

 private:
  void enter() {
    while (!at_end() && outer_->second.empty()) ++outer_;
    if (!at_end()) inner_ = outer_->second.begin();
  }

  const Container& table_;
  typename Container::const_iterator outer_;
  typename Container::mapped_type::const_iterator inner_{};
  Encode encode_;
};

class StateEncoder::Section {
 public:
  explicit Section(std::string bytes) { ahead_.push_back(std::move(bytes)); }
  Section(Table table, std::unique_ptr<Rows> rows) : table_(table), rows_(std::move(rows)) {}

  bool reads(Table table) const { return rows_ != nullptr && table_ == table; }
  // Passes the next bytes to `take`. Returns true after the last ones.
  bool encode(WorkBudget& budget, const Take& take);
  // Call it before that row is added, changed or removed.
  void keep(const RowKey& key);
  // Encodes rows now, for a later encode(). Returns true when the table is no longer needed.
  bool encode_ahead(WorkBudget& budget);

 private:
  using OwnKey = std::tuple<std::string, std::string, std::int64_t>;
  bool encode_rows(WorkBudget& budget, const Take& take);
  bool encode_next_row(const Take& take);
  void write_part(const Take& take);
  void add_to_page(const proto::LiteTopics& lite, const Take& take);
  void end_page(const Take& take);

  Table table_{};
  std::unique_ptr<Rows> rows_;  // null once all rows are encoded
  // Set while the table may have changed under `rows_`. It says where to resume: at a key, or at
  // the end. No earlier row needs to be kept.
  std::optional<std::optional<OwnKey>> resume_at_;
  std::map<OwnKey, std::string, std::less<>> kept_;  // empty bytes if the row did not exist
  std::deque<std::string> ahead_;
  proto::Snapshot part_, page_;  // a page holds the rows of many lite topics
  std::string bytes_;
};

}  // namespace gantry::state
