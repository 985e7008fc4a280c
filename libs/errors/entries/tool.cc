// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kBadUsage, "The command line is not valid",
     "An option is unknown or missing, or has a value that is not allowed.",
     "Run the command with --help, which also shows examples.", "operations/cli.md"},
    {Cause::kNotConfirmed, "The command was not confirmed",
     "It deletes or changes something for good, so it needs your consent.",
     "Answer its question, or add the option that it names."},
    {Cause::kPartlyDone, "Some requests of the command have failed",
     "A benchmark or a mirror has met errors on its way.",
     "Remove the cause of the first error in the output, and run the command again."},
    {Cause::kNeedsAttention, "The cluster needs attention",
     "`gantry doctor` has found something that is wrong.", "Follow the advice below each finding.",
     "operations/doctor.md"},
    {Cause::kNotResent, "The dead letter cannot be sent again",
     "It does not name its original topic, or its body cannot be unpacked.",
     "Name the topic with `gantry dlq resend --topic`, or leave this letter out.",
     "guide/dead-letters.md"},
    {Cause::kNoTrace, "The message has no trace",
     "Clients write traces only if they are told to, and brokers keep them only with "
     "`traceTopicEnable`.",
     "Switch tracing on in both. It applies to later messages only.", "guide/trace.md"},
    {Cause::kMirrorStuck, "The mirror cannot go on with a topic",
     "A message cannot be copied, or the source no longer matches the copies.",
     "Leave a single message out with `gantry mirror --skip`. Read the page before you delete "
     "anything at the target.",
     "operations/mirror.md#when-something-fails"},
    {Cause::kOtherBackup, "The place holds the backup of another log",
     "The broker set was made anew or restored since that backup, which may be your only copy of "
     "the old one.",
     "Back up to a new place.", "operations/backup.md#make-a-backup"},
});

}  // namespace

Section tool_section() { return {"The command line", kRows}; }

}  // namespace gantry::errors
