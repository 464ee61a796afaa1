#pragma once

#include <string>
#include <vector>

#include "streams/kafka/groups/group_shards.h"
#include "streams/node/topics/marker_keeper.h"
#include "streams/protocol/kafka/groups/group_offsets.h"
#include "streams/protocol/kafka/transactions/transactions.h"

namespace drivers {

/// Commits and returns the offsets of groups, including offsets that are part of a transaction.
class GroupCommits {
 public:
  GroupCommits(Engine& engine, GroupShards& shards, core::Time offsets_kept)
      : engine_(engine), shards_(shards), offsets_kept_(offsets_kept) {}

  ports::Task<kafka::OffsetCommitAnswer> commit(kafka::OffsetCommitRequest request);
  ports::Task<kafka::OffsetFetchAnswer> offsets(kafka::OffsetFetchRequest request);
  ports::Task<kafka::OffsetCommitAnswer> commit_in_transaction(
      kafka::TransactionOffsetsRequest request);
  /// Stores the outcome of a transaction, which commits or discards its staged offsets.
  ports::Task<core::Result<void>> end_transaction(stream::MarkerDebt debt);

 private:
  kafka::ErrorCode may_commit(GroupEntry& entry, const kafka::OffsetCommitRequest& request) const;
  stream::GroupError check_commit(const stream::ConsumerGroup& group,
                                  const kafka::OffsetCommitRequest& request) const;
  kafka::ErrorCode standing_of(const GroupShard& shard,
                               const kafka::TransactionalProducer& who) const;
  /// Builds the response to a commit, and adds the valid offsets to `offsets`.
  kafka::OffsetCommitAnswer answer_to(const kafka::OffsetCommitRequest& request,
                                      kafka::ErrorCode error,
                                      std::vector<stream::StoredOffset>& offsets) const;
  ports::Task<core::Result<void>> store_offsets(FoundGroup found, stream::GroupRecord record);
  static void fail_all(kafka::OffsetCommitAnswer& answer, kafka::ErrorCode error);
  void prevent_reset(const GroupShard& shard, const std::string& group, const std::string& topic,
                     kafka::OffsetFetchAnswer::Partition& fetched) const;

  Engine& engine_;
  GroupShards& shards_;
  const core::Time offsets_kept_;
};

}  // namespace drivers
