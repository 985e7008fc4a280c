// SPDX-License-Identifier: Apache-2.0
#include "broker/control/security/first_user.h"

#include "logging/log.h"

namespace gantry::broker {
namespace {
constexpr Logger kLog("access");
}  // namespace

FirstUser::FirstUser(BrokerContext& context, access::LiveCredentials user)
    : LifecycleListener(context.lifecycle, Stage::kReplication),
      context_(context),
      user_(std::move(user)) {}

// Defers creating the user, because doing it now would re-enter the state machine or the replica.
void FirstUser::on_leading(Term /*term*/) {
  if (user_.empty()) return;
  context_.loop.post(lifetime_.guard([this] { make(); }));
}

void FirstUser::make() {
  const access::Credentials first = user_.get();
  storage::StoreView& storage = context_.storage;
  if (!storage.leading() || storage.state().users().find(first.user) != nullptr) return;
  storage.proposals().change_user(
      {.name = first.user, .password = first.password, .is_super = true, .is_new = true},
      [name = first.user](const Result<void>& made) {
        if (made) {
          kLog.info("created super user {} of initAuthenticationUser", name);
        } else {
          kLog.warn("user {} of initAuthenticationUser was not created: {}", name,
                    made.error().message);
        }
      });
}

}  // namespace gantry::broker
