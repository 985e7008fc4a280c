// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kBadUsage, "The command line is not valid",
     "An option is unknown, missing or has an invalid value.",
     "Run the command with --help, which also shows examples.", "reference/cli.md"},
    {Cause::kNotConfirmed, "The command was not confirmed",
     "The command makes an irreversible change, so it requires confirmation.",
     "Confirm at the prompt, or add the option given in the message."},
    {Cause::kPartlyDone, "The command partly failed",
     "Some requests of a benchmark or mirror failed, or a step of a migration is not complete.",
     "Fix the first error in the output, and rerun the command."},
    {Cause::kNeedsAttention, "The cluster needs attention", "`gantry doctor` found a problem.",
     "Follow the advice below each finding.", "reference/doctor.md"},
    {Cause::kNotResent, "The dead letter cannot be resent",
     "The message does not record its original topic, its body cannot be decompressed, or its "
     "group would not receive it.",
     "Specify the topic with `gantry dlq resend --topic`, or skip this message.",
     "guide/dead-letters.md"},
    {Cause::kNoTrace, "The message has no trace",
     "No broker has a message with this id or key, and no client has traced one. Its send may have "
     "failed, or retention may have deleted it.",
     "Check the id or key, which is case-sensitive. The error lists what was searched.",
     "guide/trace.md"},
    {Cause::kMirrorStuck, "The mirror is stuck on a topic",
     "A message cannot be copied, or the source no longer matches the target.",
     "Skip a single message with `gantry mirror --skip`. Read the manual before you delete "
     "anything on the target.",
     "operations/mirror.md#when-something-fails"},
    {Cause::kOtherBackup, "The destination holds a backup of another log",
     "The broker set was recreated or restored since that backup, which may be your only copy of "
     "the old log.",
     "Back up to a new destination.", "operations/backup.md#make-a-backup"},
    {Cause::kBadProfile, "The profile cannot be used",
     "The profile does not exist, or its file is malformed or readable by other users.",
     "List the profiles with `gantry profile list`, or correct the file that the message names.",
     "reference/cli.md#profiles"},
});

}  // namespace

Section tool_section() { return {"The command line", kRows}; }

}  // namespace gantry::errors
