// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kBadValue, "A value is refused",
     "A program or a server does not accept what it was given. Most refusals of Apache RocketMQ "
     "get this number from `gantry`.",
     "Correct what the message names. Repeating the request will not help."},
    {Cause::kNotFound, "Something does not exist",
     "The file, entry or object in the message is not there.",
     "Check its name, and that you are asking the right cluster."},
    {Cause::kUnreadable, "Data cannot be read",
     "A file or an answer is damaged, or it comes from another kind of program.",
     "For an answer, check the address and the port. For a file, keep a copy before you follow the "
     "advice in the message."},
    {Cause::kUnavailable, "The operation could not be finished now",
     "Something that it needs is away, or it was interrupted. It may have taken effect in part.",
     "Try again. If it lasts, run `gantry doctor`."},
    {Cause::kConflict, "The operation conflicts with the current state",
     "Something already exists, is in use, or has changed in the meantime.",
     "Look at what the message names before you try again."},
    {Cause::kUnsupported, "This is not supported",
     "The server or this release does not implement what is needed.",
     "Compare the releases of the tool and the servers; `gantry cluster` shows those of the "
     "brokers."},
});

}  // namespace

Section general_section() { return {"Errors without a more specific number", kRows}; }

}  // namespace gantry::errors
