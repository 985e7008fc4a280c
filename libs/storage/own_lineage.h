// SPDX-License-Identifier: Apache-2.0
// The lineage of this member's log. Log shard only.
#pragma once

#include "lineage/lineage.h"
#include "storage/store_view.h"

namespace gantry::storage {

// The terms that the state or the log knows. The state can be ahead of the log.
std::vector<lineage::TermBegin> known_terms(StoreView& storage);
// Encodes the terms for a bucket or a backup.
std::string terms_to_store(StoreView& storage);
lineage::Lineage committed_lineage(StoreView& storage);

}  // namespace gantry::storage
