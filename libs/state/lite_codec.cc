// SPDX-License-Identifier: Apache-2.0
// Converts subscriptions to lite topics to and from Protobuf.
#include "state.pb.h"
#include "state/proto_codec.h"

namespace gantry::state {

void to_proto(const LiteSubscriptionChange& in, proto::LiteSubscriptionChange& out) {
  out.set_group(in.group);
  out.set_client(in.client);
  out.set_topic(in.topic);
  for (const std::string& lite : in.add) out.add_add(lite);
  for (const std::string& lite : in.remove) out.add_remove(lite);
  out.set_leaves(in.leaves);
}

LiteSubscriptionChange from_proto(const proto::LiteSubscriptionChange& in) {
  return {.group = in.group(),
          .client = in.client(),
          .topic = in.topic(),
          .add = {in.add().begin(), in.add().end()},
          .remove = {in.remove().begin(), in.remove().end()},
          .leaves = in.leaves()};
}

}  // namespace gantry::state
