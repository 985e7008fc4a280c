// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kBadValue, "A value was rejected",
     "A program or server received an invalid value. `gantry` also gives this number to most "
     "errors from Apache RocketMQ.",
     "Correct the reported value. Retrying will not help."},
    {Cause::kNotFound, "The object was not found",
     "The reported file, entry or object does not exist.",
     "Check its name, and that you are connected to the right cluster."},
    {Cause::kUnreadable, "Data cannot be read",
     "A file or response is corrupt, or comes from a different kind of program.",
     "For a response, check the address and port. For a file, make a copy before you follow the "
     "message."},
    {Cause::kUnavailable, "The operation did not complete",
     "A dependency is unavailable, or the operation was interrupted. It may have been partly "
     "applied.",
     "Retry. If the error persists, run `gantry doctor`."},
    {Cause::kConflict, "The operation conflicts with the current state",
     "An object already exists, is in use, or was changed concurrently.",
     "Check the reported object before you retry."},
    {Cause::kUnsupported, "The operation is not supported",
     "The server or this release does not implement it.",
     "Compare the releases of the tool and the servers. `gantry cluster` shows the brokers' "
     "releases."},
});

}  // namespace

Section general_section() { return {"General errors", kRows}; }

}  // namespace gantry::errors
