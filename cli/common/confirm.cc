// SPDX-License-Identifier: Apache-2.0
#include "cli/common/confirm.h"

#include <istream>
#include <ostream>
#include <string>

#include "cli/common/text.h"

namespace gantry::cli {

Outcome confirm(Context& context, bool yes, std::string_view question) {
  if (yes) return {};
  if (!context.env.in_is_tty) {
    return fail(ExitCode::kUsage, Cause::kNotConfirmed,
                "confirmation is required, but stdin is not a terminal", "Use --yes to confirm.");
  }
  context.env.err << printable(question) << " [y/N] " << std::flush;
  std::string answer;
  std::getline(context.env.in, answer);
  if (answer == "y" || answer == "Y" || answer == "yes") return {};
  return fail(ExitCode::kFailed, Cause::kNotConfirmed, "not confirmed, nothing was changed");
}

}  // namespace gantry::cli
