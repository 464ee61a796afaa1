#pragma once

#include "base/cluster/feature.h"

// Every feature of the stream service that needs a format level.
// docs/internals/formats/README.md lists what each level adds to the stored data.

namespace stream::feature {

constexpr cluster::Feature since(std::uint32_t level, std::string_view name) {
  return {level, name, "clouduler admin finalize-upgrade"};
}

inline constexpr auto kTopicConfigs = since(3, "a topic configuration");
inline constexpr auto kAccessTokens = since(3, "an access token");
inline constexpr auto kTransactions = since(4, "a transaction");
inline constexpr auto kConsumerGroups = since(5, "group.protocol=consumer");
inline constexpr auto kBatchedAdoption = since(6, "adopting streams in batches");
inline constexpr auto kPlacementSlack = since(7, "keeping TTLs across a failover");
inline constexpr auto kLogArchive = since(8, "the log archive");
inline constexpr auto kBackups = since(8, "a backup");
inline constexpr auto kBalancing = since(8, "balancing, draining, pinning or removing a node");
inline constexpr auto kKeyCompaction = since(9, "key compaction");
inline constexpr auto kGroupConfigs = since(9, "a group configuration");
inline constexpr auto kSegmentObjects = since(10, "storing a WAL segment as an object");
inline constexpr auto kRecordedLoss = since(11, "abandoning records");
inline constexpr auto kPartialBackups = since(11, "a backup of the readable records");
inline constexpr auto kWalLengths = since(11, "detecting a truncated WAL");
inline constexpr auto kOpeningAhead =
    since(11, "appending to an idle stream without the command log");
inline constexpr auto kExternalListener = since(11, "--kafka-external-listen");
inline constexpr auto kLimitedTokens =
    since(11, "an access token with an expiry or an exact grant");
inline constexpr auto kStreamRetention = since(11, "retention of a stream or by default");
inline constexpr auto kErasure = since(11, "erasing removed records");
inline constexpr auto kSegmentWal = since(12, "a write-ahead log in RADOS");

}  // namespace stream::feature
