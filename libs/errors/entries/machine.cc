// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kBadConfiguration, "The configuration is not valid",
     "A key has a value that is not allowed, or a file that it names cannot be used.",
     "Correct the key that the message names.", "operations/configuration.md"},
    {Cause::kProtectedKey, "Tools may not change this key",
     "The key is in `configBlackList`, or it is one that only the configuration file may set.",
     "Change it in the server's configuration file, and restart the server.",
     "operations/configuration.md"},
    {Cause::kInUse, "The port or directory is in use",
     "Another process listens on the port or has locked the store.",
     "Stop that process, or choose another port or directory.", "operations/ports.md"},
    {Cause::kDiskFull, "The disk is full",
     "The volume has no room left, or it is fuller than `diskSpaceWarningLevelRatio` allows.",
     "Enlarge the volume or lower `fileReservedTime`. Never delete files of the store by hand.",
     "operations/runbooks.md#gantrydiskfull"},
    {Cause::kSystemFailure, "The operating system reports an error",
     "A file, socket or thread cannot be used. The message quotes the reason.",
     "Check the path, its owner and its permissions, the limits of the process, and the kernel's "
     "log."},
    {Cause::kDamagedLog, "The log is damaged",
     "Records do not match their checksums. A torn end is normal after a crash, and the broker "
     "cuts it off at its next start.",
     "`gantry log verify` lists the damaged ranges. If the other members are intact, replace this "
     "one; otherwise keep the store and look for a backup.",
     "operations/backup.md#restore"},
    {Cause::kForeignStore, "Gantry cannot use this store",
     "It comes from a newer release or from another storage engine of RocketMQ, or its files do "
     "not match the configuration.",
     "Do not delete anything. Follow the message, or run the program that wrote the store and copy "
     "its messages with `gantry mirror`.",
     "start/from-rocketmq.md#check-your-store"},
});

}  // namespace

Section machine_section() { return {"Configuration, stores and machines", kRows}; }

}  // namespace gantry::errors
