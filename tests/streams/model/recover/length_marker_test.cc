#include "streams/model/recover/length_marker.h"

#include <gmock/gmock.h>

namespace stream {
namespace {
namespace length_marker_test {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr core::ClusterIdentity kCluster{1, 2};

LengthMarker marker(std::uint32_t node, std::uint64_t epoch, std::uint64_t length) {
  return {{core::NodeId{node}, core::Epoch{epoch}}, length};
}

/// Node 1 is at epoch 5, and its earlier WALs are recovered.
cluster::Nodes nodes_with_length(std::uint64_t length) {
  cluster::Nodes nodes;
  cluster::NodeRow node;
  node.epoch = node.opened = core::Epoch{5};
  nodes.rows.emplace(core::NodeId{1}, node);
  cluster::LifeRow& wal = nodes.lives.emplace_back();
  wal.life = {core::NodeId{1}, node.epoch};
  wal.wal_length = length;
  return nodes;
}

TEST(LengthMarkerTest, TheStoredNameIsStable) {
  const std::string name = "clusters/00000000000000010000000000000002/wal-length/3-1000004-56";
  EXPECT_EQ(length_marker_name(kCluster, marker(3, 1'000'004, 56)), name);
  EXPECT_EQ(parse_length_marker_name(kCluster, name), marker(3, 1'000'004, 56));
  EXPECT_FALSE(parse_length_marker_name({1, 3}, name));
  for (const char* other :
       {"", "1", "1-2", "1--3", "1-2-", "1-2-3-4", "1-2-3.tmp", "4294967296-1-1"}) {
    EXPECT_FALSE(parse_length_marker_name(kCluster, length_marker_prefix(kCluster) + other))
        << other;
  }
}

TEST(LengthMarkerTest, MarkersOfGrownAndRecoveredWalsAreReplaced) {
  const auto plan = plan_length_markers(nodes_with_length(10), {marker(1, 4, 99), marker(1, 5, 9)});
  EXPECT_THAT(plan.create, ElementsAre(marker(1, 5, 10)));
  EXPECT_THAT(plan.remove, ElementsAre(marker(1, 4, 99), marker(1, 5, 9)));
}

TEST(LengthMarkerTest, AnUnchangedOrOutdatedViewChangesNothing) {
  const LengthMarkers stored{marker(1, 5, 10), marker(1, 6, 1), marker(2, 1, 1)};
  for (const std::uint64_t length : {0U, 9U, 10U}) {
    const auto plan = plan_length_markers(nodes_with_length(length), stored);
    EXPECT_THAT(plan.create, IsEmpty());
    EXPECT_THAT(plan.remove, IsEmpty());
  }
}

}  // namespace length_marker_test
}  // namespace
}  // namespace stream
