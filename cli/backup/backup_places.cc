// SPDX-License-Identifier: Apache-2.0
#include "cli/backup/backup_places.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "cli/common/bucket_pause.h"
#include "cli/common/text.h"
#include "errors/cause.h"
#include "tier/ownership.h"

namespace gantry::cli {

std::string bytes_text(std::int64_t bytes) { return format_bytes(static_cast<double>(bytes)); }

backup::OnProgress shown_by(Progress& progress, const Context& context, const std::string& set) {
  return [&progress, &context, set](std::int64_t done, std::int64_t all) {
    if (progress.due())
      progress.update(fmt::format("{}: {} of {}", set, bytes_text(done), bytes_text(all)));
    return !context.env.stop.stop_requested();
  };
}

backup::Series series_at(const Context& context, const std::string& place) {
  return {place, [place, variables = context.env.variable, pause = pause_of(context)](
                     const std::string& folder, const std::string& name) {
            return backup::open_archive(folder.empty() ? place : backup::place_below(place, folder),
                                        name, variables, pause);
          }};
}

Outcome backup_failure(const Error& error, const std::string& prefix) {
  return fail(exit_code_of(error.code), cause_of(error), prefix + error.message,
              error.code == ErrorCode::kConflict
                  ? "Choose another location for this cluster's backup."
                  : "");
}

Result<std::unique_ptr<backup::Archive>> open_tier_place(const Context& context,
                                                         const std::string& place,
                                                         const std::string& set) {
  const backup::Variables variable = context.env.variable;
  const auto own = [variable](const char* name) {
    return variable(fmt::format("TIER_{}", name).c_str());
  };
  constexpr std::array kSigns{"AWS_ACCESS_KEY_ID",  "AWS_ACCESS_KEY_ID_FILE", "AWS_REGION",
                              "AWS_DEFAULT_REGION", "AWS_ENDPOINT_URL",       "AWS_ENDPOINT_URL_S3",
                              "AWS_CA_BUNDLE"};
  const bool is_separate =
      std::ranges::any_of(kSigns, [&](const char* name) { return own(name).has_value(); });
  // The variables of a pod's identity are injected without the prefix.
  const auto separate = [variable, own](const char* name) {
    const std::string_view text = name;
    const bool is_identity = text.contains("_ROLE_") || text.contains("_WEB_IDENTITY_") ||
                             text.contains("_CONTAINER_") ||
                             (text.ends_with("_REGION") && !own("AWS_ACCESS_KEY_ID"));
    return own(name) || !is_identity ? own(name) : variable(name);
  };
  return backup::open_archive(place, set, is_separate ? separate : variable, pause_of(context));
}

Result<std::unique_ptr<backup::Archive>> open_referred_tier(const Context& context,
                                                            const std::string& given,
                                                            const backup::Manifest& manifest,
                                                            const std::string& set) {
  if (!given.empty()) return open_tier_place(context, given, set);
  if (!manifest.segments.empty() || manifest.tier_place.empty()) return nullptr;
  auto recorded = open_tier_place(context, manifest.tier_place, set);
  if (!recorded || !tier::read_owner(**recorded)) return nullptr;
  return recorded;
}

}  // namespace gantry::cli
