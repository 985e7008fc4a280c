// SPDX-License-Identifier: Apache-2.0
#include "storage/own_lineage.h"

namespace gantry::storage {

std::vector<lineage::TermBegin> known_terms(StoreView& storage) {
  std::vector<lineage::TermBegin> terms = storage.state().terms(), of_log;
  for (const raft::Epoch& epoch : storage.log().epochs().all())
    of_log.push_back({epoch.term, epoch.start});
  lineage::merge_terms(terms, of_log);
  return terms;
}

// A stored copy is looked up in a running set's terms, so its latest ones suffice.
std::string terms_to_store(StoreView& storage) {
  constexpr std::size_t kStoredTermsMax = 32;
  return lineage::encode_terms(committed_lineage(storage).terms, kStoredTermsMax);
}

lineage::Lineage committed_lineage(StoreView& storage) {
  return lineage::lineage_of(storage.raft().committed_membership(), known_terms(storage),
                             storage.log().committed());
}

}  // namespace gantry::storage
