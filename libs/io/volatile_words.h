// SPDX-License-Identifier: Apache-2.0
// A few numbers in shared memory. They outlive a process, but not the kernel, and do not depend on
// any volume. Changing one costs no system call. Private to libs/io.
#pragma once

#include <memory>
#include <string>

#include "io/file_system.h"

namespace gantry::io {

// Maps a file in $GANTRY_RUNTIME_DIR, or else in /dev/shm. New words are 0.
Result<std::shared_ptr<VolatileWords>> map_volatile_words(const std::string& name);
void unlink_volatile_words(const std::string& name);

}  // namespace gantry::io
