// SPDX-License-Identifier: Apache-2.0
// Handles corrupt or missing local files that block an upload to the bucket: reports them for
// repair, and tells whether the upload must wait. Log shard only.
#pragma once

#include <string>

#include "storage/store_view.h"
#include "tier/log_upload.h"

namespace gantry::broker {

// Where the next upload starts. It lies before the local log if the oldest files are lost.
LogPosition upload_start(storage::StoreView& storage);
// Recreates log files that were lost before their upload, and starts their repair. Leader only;
// blocks.
Result<void> recreate_lost_files(storage::StoreView& storage);
// Whether the next upload must wait for a repair, or for an operator to accept a loss.
bool upload_awaits_repair(storage::StoreView& storage);
// Reports the corruption that an upload has found, so that it is repaired. `seen_at` is the end of
// the log when the upload was planned.
void report_damage(storage::StoreView& storage, const tier::FoundDamage& damage,
                   LogPosition seen_at);
// Describes the known corruption for the operator. Empty if there is none.
std::string describe_damage(storage::StoreView& storage);

}  // namespace gantry::broker
