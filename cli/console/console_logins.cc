// SPDX-License-Identifier: Apache-2.0
#include "cli/console/console_logins.h"

#include <set>

#include "base/base64.h"

namespace gantry::cli {
namespace {

constexpr std::string_view kEveryAddress = "*";

std::unexpected<Failure> not_logged_in(std::string why) {
  return fail(ExitCode::kFailed, Cause::kNotLoggedIn, std::move(why));
}

// "Basic " and the Base64 of "name:password".
std::optional<access::Credentials> user_in(std::string_view authorization) {
  constexpr std::string_view kScheme = "Basic ";
  if (!authorization.starts_with(kScheme)) return std::nullopt;
  const auto pair = from_base64(authorization.substr(kScheme.size()));
  const std::size_t colon = pair ? pair->find(':') : std::string::npos;
  if (colon == 0 || colon == std::string::npos) return std::nullopt;
  return access::Credentials{pair->substr(0, colon), pair->substr(colon + 1)};
}

}  // namespace

std::expected<Viewer, Failure> ConsoleLogins::viewer_of(const http::Request& request,
                                                        Context& context) {
  if (request.authorization.empty() || login_ == Login::kNothing) return Viewer{};
  if (login_ != Login::kUser) {
    if (http::shows_token(request.authorization, tokens_)) return Viewer{.is_logged_in = true};
    return not_logged_in("The token is wrong.");
  }
  auto user = user_in(request.authorization);
  if (!user) return not_logged_in("Expected a user name and a password.");
  if (const Outcome right = check_password(*user, context); !right) {
    return std::unexpected(right.error());
  }
  return Viewer{.is_logged_in = true, .user = *std::move(user)};
}

// Each broker set has its own users, so each is asked. A wrong password costs one wrong signature
// here; a command would send many.
Outcome ConsoleLogins::check_password(const access::Credentials& user, Context& context) {
  if (!has_tries(context)) {
    return fail(ExitCode::kFailed, Cause::kBusy, "Too many failed logins. Try again in a minute.");
  }
  const auto nodes = GANTRY_TRY(context.brokers());
  Context as_user(context.env, context, user);
  std::set<std::string> agreeing;
  Outcome unanswered = fail(ExitCode::kUnreachable, Cause::kNoBroker,
                            "No broker is available to check the password.");
  for (const BrokerNode& node : nodes) {
    if (agreeing.contains(node.name)) continue;
    const auto answer = as_user.broker(node.address).runtime_info();
    // A broker checks the rules only after it has accepted the password.
    if (answer || cause_of(answer.error()) == Cause::kNotAllowed) {
      agreeing.insert(node.name);
    } else if (answer.error().code == ErrorCode::kInvalidArgument) {
      count_wrong_password(context);
      return not_logged_in(answer.error().message);
    } else {
      unanswered = fail(answer.error());
    }
  }
  return agreeing.empty() ? unanswered : Outcome();
}

bool ConsoleLogins::has_tries(const Context& context) {
  const std::scoped_lock lock(mutex_);
  return wrong_passwords_.has_tries(kEveryAddress, context.env.clock.steady_us());
}

void ConsoleLogins::count_wrong_password(const Context& context) {
  const std::scoped_lock lock(mutex_);
  wrong_passwords_.failed(kEveryAddress, context.env.clock.steady_us());
}

}  // namespace gantry::cli
