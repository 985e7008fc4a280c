// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/clients/clients.h"
#include "tests/sim/features/platform/fiber.h"

namespace gantry::featuresim {

bool process(const Workload& workload, const Group& group, Message& message, Dice& dice) {
  wait_until([&] { return workload.is_consuming; });
  Message::Delivery& delivery = message.deliveries[&group];
  if ((!workload.is_hurried || workload.fails_often) && !delivery.is_consumed) {
    if (group.work_ms > 0) sleep_ms(group.work_ms);
    const int odds = group.is_ordered() ? 40 : workload.fails_often ? 3 : 10;
    if (dice.one_in(odds) && delivery.failures < 2 && use(kRetries)) {
      ++delivery.failures;
      message.note(group.name + " fails to consume it");
      return false;
    }
  }
  Ledger::consume(group, message);
  return true;
}

}  // namespace gantry::featuresim
