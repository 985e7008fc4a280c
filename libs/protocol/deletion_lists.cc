// SPDX-License-Identifier: Apache-2.0
#include "protocol/deletion_lists.h"

#include "protocol/body_codec.h"

namespace gantry::protocol {

template <class F, Is<TopicDeletionList> T>
void describe(F& f, T& t) {
  f("topicList", t.topics);
}

template <class F, Is<GroupDeletionList> T>
void describe(F& f, T& t) {
  f("cleanOffset", t.clean_offsets);
  f("groupNameList", t.groups);
}

Result<TopicDeletionList> TopicDeletionList::from_json(std::string_view body) {
  return decode_body<TopicDeletionList>("DeleteTopicListRequestBody", body);
}

Result<GroupDeletionList> GroupDeletionList::from_json(std::string_view body) {
  return decode_body<GroupDeletionList>("DeleteSubscriptionGroupListRequestBody", body);
}

}  // namespace gantry::protocol
