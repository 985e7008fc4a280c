// SPDX-License-Identifier: Apache-2.0
#include "state/snapshot_section.h"

namespace gantry::state {
namespace {

constexpr WorkBudget::Cost kRowCost{700}, kEncodedByteCost{8}, kCopiedByteCost{2};
constexpr std::size_t kAheadPieceBytes = 16U << 10;
constexpr int kLitesInPage = 1000;

}  // namespace

void StateEncoder::Section::keep(const RowKey& key) {
  if (!resume_at_) {
    resume_at_.emplace();
    if (!rows_->at_end()) resume_at_->emplace(rows_->key());
  }
  if (!*resume_at_ || key < **resume_at_ || kept_.contains(key)) return;
  std::string& bytes = kept_[OwnKey(key)];
  rows_->seek(key);
  if (rows_->at_end() || rows_->key() != key) return;
  rows_->encode(part_);
  part_.SerializeToString(&bytes);
  part_.Clear();
}

bool StateEncoder::Section::encode(WorkBudget& budget, const Take& take) {
  for (; !ahead_.empty(); ahead_.pop_front()) {
    if (budget.is_spent()) return false;
    budget.spend(kCopiedByteCost, ahead_.front().size());
    take(ahead_.front());
  }
  return encode_rows(budget, take);
}

bool StateEncoder::Section::encode_ahead(WorkBudget& budget) {
  return encode_rows(budget, [this](std::string_view bytes) {
    if (ahead_.empty() || ahead_.back().size() >= kAheadPieceBytes) ahead_.emplace_back();
    ahead_.back().append(bytes);
  });
}

bool StateEncoder::Section::encode_rows(WorkBudget& budget, const Take& take) {
  if (rows_ == nullptr) return true;
  if (resume_at_ && *resume_at_) {
    rows_->seek(RowKey(**resume_at_));
    resume_at_.reset();
  }
  const Take counted = [&](std::string_view bytes) {
    budget.spend(kEncodedByteCost, bytes.size());
    take(bytes);
  };
  while (!budget.is_spent()) {
    budget.spend(kRowCost);
    if (encode_next_row(counted)) continue;
    end_page(counted);
    rows_.reset();
    return true;
  }
  return false;
}

// Returns false if there is none. A kept row replaces the table's row of the same key.
bool StateEncoder::Section::encode_next_row(const Take& take) {
  const bool has_row = !resume_at_ && !rows_->at_end();
  if (kept_.empty() || (has_row && rows_->key() < kept_.begin()->first)) {
    if (!has_row) return false;
    rows_->encode(part_);
    rows_->next();
    write_part(take);
    return true;
  }
  const auto kept = kept_.extract(kept_.begin());
  if (has_row && rows_->key() == kept.key()) rows_->next();
  [[maybe_unused]] const bool parsed = part_.ParseFromString(kept.mapped());
  assert(parsed);
  write_part(take);
  return true;
}

void StateEncoder::Section::write_part(const Take& take) {
  if (part_.lites_size() > 0) {
    add_to_page(part_.lites(0), take);
  } else {
    part_.SerializeToString(&bytes_);
    take(bytes_);
  }
  part_.Clear();
}

void StateEncoder::Section::add_to_page(const proto::LiteTopics& lite, const Take& take) {
  if (page_.lites_size() > 0 && page_.lites(0).topic() != lite.topic()) end_page(take);
  if (page_.lites_size() == 0) {
    page_.add_lites()->set_topic(lite.topic());
  } else {
    page_.mutable_lites(0)->mutable_names()->push_back(',');
  }
  proto::LiteTopics& page = *page_.mutable_lites(0);
  page.mutable_names()->append(lite.names());
  if (lite.sources_size() > 0) {
    page.mutable_sources()->Resize(page.begins_size(), 0);
    page.add_sources(lite.sources(0));
  }
  page.add_begins(lite.begins(0));
  page.add_last_offsets(lite.last_offsets(0));
  page.add_last_positions(lite.last_positions(0));
  page.add_last_ms(lite.last_ms(0));
  page.add_place_counts(lite.place_counts(0));
  page.mutable_place_offsets()->MergeFrom(lite.place_offsets());
  page.mutable_place_positions()->MergeFrom(lite.place_positions());
  if (page.begins_size() == kLitesInPage) end_page(take);
}

void StateEncoder::Section::end_page(const Take& take) {
  if (page_.lites_size() == 0) return;
  page_.SerializeToString(&bytes_);
  page_.Clear();
  take(bytes_);
}

}  // namespace gantry::state
