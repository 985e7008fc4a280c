// SPDX-License-Identifier: Apache-2.0
// Private to libs/backup: completes the log of a recovery point that omits the offloaded files. It
// does what retention does before it deletes such files: it relocates their pending records,
// records the ends of the queues, and trims the log. Blocks.
#pragma once

#include "backup/log_extension.h"

namespace gantry::backup {

// `begin` is the start of the restored log.
Result<void> carry_over(Archive& archive, const Earlier& earlier, LogPosition begin,
                        const state::StateMachine& state, LogExtension& log);

}  // namespace gantry::backup
