#include "streams/kafka/api/external_addresses.h"

#include <gtest/gtest.h>

#include "base/core/encoding/codec.h"
#include "streams/model/state/command.h"
#include "tests/base/support/golden.h"

namespace drivers::external_addresses_test {

using kafka::ErrorCode;

class ExternalAddressesTest : public testing::Test {
 protected:
  ExternalAddressesTest() {
    view.nodes.rows[core::NodeId{1}].kafka_external = "[::1]:19092";
    view.nodes.rows[core::NodeId{2}].kafka = "two:9092";
  }

  stream::View view;
  const std::vector<kafka::Broker> inside{{1, "one", 9092}, {2, "two", 9092}};
  const std::vector<kafka::Broker> outside{{1, "::1", 19092}};
};

TEST_F(ExternalAddressesTest, LeaderHintsAndTheQuorumHaveOnlyExternalAddresses) {
  kafka::ProduceAnswer produced;
  kafka::FetchAnswer fetched;
  kafka::Quorum quorum;
  produced.leaders = fetched.leaders = quorum.nodes = inside;
  set_external_addresses(view, produced);
  set_external_addresses(view, fetched);
  set_external_addresses(view, quorum);
  EXPECT_EQ(produced.leaders, outside);
  EXPECT_EQ(fetched.leaders, outside);
  EXPECT_EQ(quorum.nodes, outside);
}

TEST_F(ExternalAddressesTest, ANodeWithoutTheListenerIsNeitherLeaderNorCoordinator) {
  kafka::MetadataAnswer metadata;
  metadata.brokers = inside;
  auto& partitions = metadata.topics.emplace_back().partitions;
  partitions.emplace_back().leader = 1;
  partitions.emplace_back().leader = 2;
  set_external_addresses(view, metadata);
  EXPECT_EQ(metadata.brokers, outside);
  EXPECT_EQ(partitions[0].error, ErrorCode::none);
  EXPECT_EQ(partitions[1].leader, -1);
  EXPECT_EQ(partitions[1].error, ErrorCode::leader_not_available);

  std::vector<kafka::Coordinator> found{{"a", ErrorCode::none, "", inside[0]},
                                        {"b", ErrorCode::none, "", inside[1]}};
  set_external_addresses(view, found);
  EXPECT_EQ(found[0].node, outside[0]);
  EXPECT_EQ(found[1].error, ErrorCode::coordinator_not_available);
  EXPECT_EQ(found[1].node.host, "");
}

struct StoredAddresses {
  cluster::RegisterNode command;
  cluster::NodeRow row;
  bool operator==(const StoredAddresses&) const = default;
};

TEST(ExternalAddressFormatTest, TheAddressKeepsItsEncodingAndIsOmittedIfEmpty) {
  StoredAddresses stored{{.node = core::NodeId{1}, .address = "http://a", .newest_format = 11},
                         {.address = "http://a"}};
  // The first byte of a short CBOR array is 0x80 plus its length.
  EXPECT_EQ(core::encoded(stored.command).front(), '\x88');
  EXPECT_EQ(core::encoded(stored.row).front(), '\x8f');
  stored.command.kafka_external = stored.row.kafka_external = "outside:19092";
  const std::string bytes =
      tests::golden("streams/external_listener_11.bin", core::encoded(stored));
  EXPECT_EQ(bytes, core::encoded(stored));
  EXPECT_EQ(core::decoded<StoredAddresses>(bytes).value(), stored);
}

}  // namespace drivers::external_addresses_test
