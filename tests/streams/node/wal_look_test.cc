#include "streams/node/wal_look.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "sim/streams/wal.h"
#include "streams/model/wal/batch.h"

namespace drivers {
namespace {
namespace wal_look_test {

using State = WalLook::State;

constexpr core::NodeId kNode{1};
constexpr core::Life kLife{kNode, core::Epoch{1}};
constexpr core::ClusterIdentity kCluster{7, 1};

/// The log of one life that is over, with three records.
class WalLookTest : public testing::Test {
 protected:
  WalLookTest() {
    const auto place = world_.run(kNode, wals_.claim(kCluster, {7, 2}, true));
    EXPECT_TRUE(place);
    row_ = {.life = kLife, .wal = *place};
    auto wal =
        world_.run(kNode, wals_.create(ports::WalOrigin{kCluster, kLife, core::Index{1}, 1}));
    EXPECT_TRUE(wal);
    for (int i = 0; i < 3; ++i) {
      stream::WalBatchBuilder builder;
      EXPECT_TRUE(world_.run(kNode, (*wal)->append(builder.finish().parts)));
    }
    EXPECT_TRUE(world_.run(kNode, wals_.take_over(kLife)));
  }
  State look() {
    const auto view = std::make_shared<stream::View>();
    view->nodes.cluster.identity = kCluster;
    return world_.run(kNode, look_at_wal(wals_, view, row_)).state;
  }

  sim::SimWorld world_{1};
  sim::SimWalStore wals_{world_};
  cluster::LifeRow row_;
};

TEST_F(WalLookTest, OneThatCanBeReadToItsEndIsWhole) {
  EXPECT_EQ(look(), State::whole);
}

TEST_F(WalLookTest, ADamagedRecordBreaksIt) {
  wals_.flip(kLife, 1, 0);
  EXPECT_EQ(look(), State::broken);
}

TEST_F(WalLookTest, AWalThatIsShorterThanItsHeartbeatsRecordedIsBroken) {
  row_.wal_length = 3;
  EXPECT_EQ(look(), State::whole);
  wals_.lose_newest(kLife, 1);
  EXPECT_EQ(look(), State::broken);
}

TEST_F(WalLookTest, OneThatIsNotThereOrElsewhereIsBroken) {
  row_.life.epoch = core::Epoch{2};
  EXPECT_EQ(look(), State::broken);
  row_.life = kLife;
  row_.wal.store = {9, 9};
  EXPECT_EQ(look(), State::broken);
  wals_.lose_everything();
  EXPECT_EQ(look(), State::broken);
}

}  // namespace wal_look_test
}  // namespace
}  // namespace drivers
