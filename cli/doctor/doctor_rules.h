// SPDX-License-Identifier: Apache-2.0
// Diagnoses a cluster's current and imminent problems. A pure function.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/doctor/doctor_survey.h"

namespace gantry::cli {

enum class Severity : std::uint8_t {
  kProblem,  // clients or messages are affected now
  kWarning,  // they will be, unless somebody acts
  kAdvice,   // a risk that may be intended
};

struct Finding {
  Severity severity;
  std::string_view check;  // its name in docs/reference/doctor.md; scripts rely on it
  Subject subject;
  std::string what;
  std::string remedy;
};

// Reports that the examination of `subject` has stopped at a limit.
inline Finding limit_reached(Subject subject, std::string what) {
  return {Severity::kAdvice, "limit-reached", std::move(subject), std::move(what),
          "The findings may be incomplete."};
}

// Returns the most severe findings first. A message may wait `patience_ms` for a consumer.
std::vector<Finding> diagnose(const Survey& survey, std::int64_t patience_ms);

}  // namespace gantry::cli
