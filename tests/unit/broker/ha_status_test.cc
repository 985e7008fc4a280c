// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/ha_status.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/group_rig.h"

namespace gantry::broker::test {
namespace {

TEST(HaStatus, ABrokerThatIsAloneIsAMasterWithoutSlaves) {
  GroupRig rig;
  rig.start_alone();
  rig.run([&rig] {
    const protocol::HARuntimeInfo status = ha_status(rig.context());
    EXPECT_TRUE(status.master);
    EXPECT_EQ(status.master_commit_log_max_offset, rig.storage().log().end().v);
    EXPECT_TRUE(status.connections.empty());
    EXPECT_EQ(status.in_sync_slave_nums, 0);
  });
}

TEST(HaStatus, AnyOtherMemberNamesItsLeader) {
  GroupRig rig;
  rig.start_as_one_of_three();
  rig.run([&rig] { EXPECT_EQ(ha_status(rig.context()).client.master_addr, std::nullopt); });
  rig.hear_leader('b', 1);
  rig.run([&rig] {
    const protocol::HARuntimeInfo status = ha_status(rig.context());
    EXPECT_FALSE(status.master);
    EXPECT_EQ(status.client.master_addr, "b.test:1");
    EXPECT_EQ(status.client.max_offset, rig.storage().log().end().v);
  });
}

}  // namespace
}  // namespace gantry::broker::test
