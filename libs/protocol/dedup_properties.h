// SPDX-License-Identifier: Apache-2.0
// The properties that may differ between two attempts to send the same message.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

#include "base/ascii.h"
#include "protocol/properties.h"

namespace gantry::protocol {

// A topic attribute: property names, separated by semicolons or spaces.
inline constexpr std::string_view kDedupIgnoreAttribute = "dedup.ignore";

// Ignores case. A trailing '*' matches any suffix.
constexpr bool matches_property(std::string_view pattern, std::string_view name) {
  if (!pattern.ends_with('*')) return equal_ignoring_case(pattern, name);
  pattern.remove_suffix(1);
  return equal_ignoring_case(pattern, name.substr(0, pattern.size()));
}

constexpr bool lists_property(std::string_view patterns, std::string_view name) {
  while (!patterns.empty()) {
    const std::string_view pattern = patterns.substr(0, patterns.find_first_of("; "));
    if (!pattern.empty() && matches_property(pattern, name)) return true;
    patterns.remove_prefix(std::min(patterns.size(), pattern.size() + 1));
  }
  return false;
}

// The headers of OpenTelemetry's propagators, B3, Jaeger and SkyWalking.
constexpr bool is_trace_context(std::string_view name) {
  const auto is = [name](auto... patterns) { return (matches_property(patterns, name) || ...); };
  if (name.size() < 2) return false;
  switch (to_lower_ascii(name.front())) {
    case 'b':
      return is("b3", "baggage");
    case 'j':
      return is("jaeger-baggage", "jaeger-debug-id");
    case 'o':
      return is("ot-tracer-*", "ot-baggage-*");
    case 's':
      return is("sw6", "sw8", "sw8-*");
    case 't':
      return name.size() > property::kTags.size() &&
             is("traceparent", "tracestate", property::kTraceContext);
    case 'u':
      return to_lower_ascii(name[1]) == 'b' && is("uber-trace-id", "uberctx-*");
    case 'x':
      return is("x-b3-*", "x-amzn-trace-id");
    default:
      return false;
  }
}

// These identify a message or decide who gets it and when, so ignoring one would lose messages.
inline constexpr std::array kAlwaysComparedProperties = {property::kUniqKey,
                                                         property::kIdempotencyKey,
                                                         property::kTags,
                                                         property::kKeys,
                                                         property::kDelay,
                                                         property::kTimerDelaySec,
                                                         property::kTimerDelayMs,
                                                         property::kTimerDeliverMs,
                                                         property::kTranMsg,
                                                         property::kProducerGroup,
                                                         property::kCheckImmunityTime,
                                                         property::kLiteTopic,
                                                         property::kLiteQueue,
                                                         property::kShardingKey,
                                                         property::kPriority};

}  // namespace gantry::protocol
