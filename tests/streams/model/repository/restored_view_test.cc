#include "streams/model/repository/restored_view.h"

#include <gtest/gtest.h>

#include "streams/model/state/apply.h"
#include "streams/model/state/check_view.h"
#include "tests/streams/support/random_commands.h"

namespace stream {
namespace {
namespace restored_view_test {

constexpr core::WallMs kNow = core::WallMs{1} << 50;

View random_view(std::uint64_t seed) {
  core::Random random(seed);
  View state;
  for (int i = 0; i < 400; ++i) {
    (void)stream::apply(state, tests::random_command(random, state));
    state.applied = next(state.applied);
  }
  return state;
}

void expect_same_stream(const StreamRow& before, StreamRow after, core::NodeId owner) {
  EXPECT_EQ(after.owner.node, owner);
  EXPECT_FALSE(after.open || after.transfer || after.pinned_to);
  EXPECT_GE(after.epoch, before.epoch);
  EXPECT_GE(after.touched_ms, before.config.ttl_s ? kNow : before.touched_ms);
  after.owner = before.owner;
  after.open = before.open;
  after.transfer = before.transfer;
  after.pinned_to = before.pinned_to;
  after.epoch = before.epoch;
  after.touched_ms = before.touched_ms;
  EXPECT_EQ(after, before);
}

TEST(RestoredViewTest, ItKeepsTheStreamsAndNoAddressOfTheSource) {
  std::size_t streams = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    const View source = random_view(seed);
    const core::NodeId owner{static_cast<std::uint32_t>(1 + seed % 9)};
    const View view = restored_view(source, {{9, 9}, "copy", {owner}, core::Index{2}, kNow});
    ASSERT_EQ(broken_invariant(view), "") << seed;
    EXPECT_EQ(view.nodes.cluster.identity, (core::ClusterIdentity{9, 9}));
    EXPECT_TRUE(view.nodes.lives.empty());
    EXPECT_EQ(view.backups, BackupState{});
    EXPECT_TRUE(view.archive.has_base());
    EXPECT_EQ(view.archive.upto, view.applied);
    for (const auto& [id, row] : view.nodes.rows) {
      EXPECT_TRUE(row.fenced && row.address.empty() && row.kafka.empty());
      EXPECT_TRUE(id == owner || view.balance.mode_of(id) == NodeMode::removed);
    }
    for (const auto& [id, row] : source.nodes.rows)
      EXPECT_EQ(view.nodes.find(id)->epoch, row.epoch);
    for (const auto& [id, row] : source.streams) expect_same_stream(row, *view.find(id), owner);
    EXPECT_EQ(view.producers, source.producers);
    EXPECT_GT(view.next_producer, source.next_producer);
    std::size_t abandoned = 0;  // A backup lacks these, but lost extents still refer to them.
    for (const auto& [id, row] : source.objects) {
      abandoned += row.state == ObjectState::committed && row.live == 0 ? 1 : 0;
    }
    EXPECT_EQ(view.objects.size(), objects_to_back_up(source).size() + abandoned);
    streams += view.streams.size();
  }
  EXPECT_GT(streams, 40u);
}

TEST(RestoredViewTest, TheStreamsAreDealtOutEvenly) {
  View source;
  for (std::uint64_t seed = 1; source.streams.size() < 3; ++seed) source = random_view(seed);
  const std::vector<core::NodeId> owners{core::NodeId{21}, core::NodeId{22}, core::NodeId{23}};
  const View view = restored_view(source, {{9, 9}, "copy", owners, core::Index{2}, kNow});
  ASSERT_EQ(view.owned.size(), 3u);
  for (const auto& [life, owned] : view.owned)
    EXPECT_LE(owned.streams - source.streams.size() / 3, 1u);
}

}  // namespace restored_view_test
}  // namespace
}  // namespace stream
