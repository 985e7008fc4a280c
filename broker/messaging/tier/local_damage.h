// SPDX-License-Identifier: Apache-2.0
// Handles corrupt or missing local files that block an upload to the bucket: reports them for
// repair, and tells whether the upload must wait. Log shard only.
#pragma once

#include <string>

#include "storage/store_writer.h"
#include "tier/log_upload.h"

namespace gantry::broker {

// Returns the log position at which the next upload to the bucket starts. It is below log().begin()
// if log files were lost before they were uploaded.
LogPosition upload_start(storage::StoreView& storage);
// Log files can be lost before their upload. Recreates them filled with zeros, and requests their
// repair. Blocks on disk I/O. Leader only.
Result<void> recreate_lost_files(storage::StoreWriter& storage);
// Whether the next upload must wait for a repair, or for an operator to accept a loss.
bool upload_awaits_repair(storage::StoreView& storage);
// Requests a repair of the damage that an upload has found. `seen_at` is where the log ended when
// the upload was planned. Topics that were recreated since then need no repair.
void report_damage(storage::StoreView& storage, const tier::FoundDamage& damage,
                   LogPosition seen_at);
// Describes the known corruption for the operator. Empty if there is none.
std::string describe_damage(storage::StoreView& storage);

}  // namespace gantry::broker
