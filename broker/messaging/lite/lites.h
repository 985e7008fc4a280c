// SPDX-License-Identifier: Apache-2.0
// Lite topics: many short-lived queues inside one topic, one for each chat, task or agent
// (docs/adr/0020-lite-topics.md). Consumers take their messages by POP.
#pragma once

#include "broker/messaging/append/lite_places.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lite/light_queue_sweep.h"
#include "broker/messaging/lite/lite_events.h"
#include "broker/messaging/lite/lite_expiry.h"
#include "broker/messaging/lite/lite_lags.h"
#include "broker/messaging/lite/lite_subscribing.h"

namespace gantry::broker {

struct Lites {
  explicit Lites(MessagingContext& context)
      : places(context),
        news(context),
        subscribing(context, news),
        expiry(context),
        sweep(context),
        lags(context) {}

  void begin_term() {
    places.begin_term();
    news.clear();
    subscribing.begin_term();
  }

  LitePlaces places;
  LiteEvents news;
  LiteSubscribing subscribing;
  LiteExpiry expiry;
  LightQueueSweep sweep;
  LiteLags lags;
};

}  // namespace gantry::broker
