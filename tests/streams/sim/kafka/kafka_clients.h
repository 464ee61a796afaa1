#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/streams/sim/kafka/kafka_cluster.h"

namespace sim {

// Clients of a KafkaCluster. Each call is repeated as long as real clients would repeat it. They
// know one topic.

inline constexpr char kTopic[] = "t";
inline constexpr std::int32_t kPartitions = 2;

ports::Task<ErrorCode> create_topic(KafkaCluster& cluster);

/// Adds what is committed in the partition to `values`, for ever.
ports::Task<void> follow_partition(KafkaCluster& cluster, std::int32_t partition,
                                   std::vector<std::string>& values);

/// One read_committed fetch.
ports::Task<kafka::FetchAnswer::Partition> fetch_from(KafkaCluster& cluster,
                                                      KafkaCluster::Connection& leader,
                                                      std::int32_t partition, std::int64_t offset);

class SimMember {
 public:
  /// With the default rebalance timeout, the others soon go on without a member that is busy.
  SimMember(KafkaCluster& cluster, std::string group, core::Time session,
            core::Time rebalance = milliseconds(300))
      : cluster_(cluster), group_(std::move(group)), session_(session), rebalance_(rebalance) {}

  /// By the classic protocol, until it has its partitions: others with each generation.
  ports::Task<std::vector<std::int32_t>> join();
  /// Without join() it is by the protocol in which the server shares out, and the first one joins.
  ports::Task<ErrorCode> beat();
  /// A KIP-848 heartbeat that reports `owned`; the first one joins. Returns the partitions that the
  /// member may use from now on. After an error these are none, and the next call joins again.
  ports::Task<std::vector<std::int32_t>> reconcile(std::string id, std::string assignor,
                                                   std::vector<std::int32_t> owned);
  ports::Task<void> leave();
  ports::Task<ErrorCode> commit(std::int32_t partition, std::int64_t offset);
  ports::Task<ErrorCode> commit(kafka::OffsetCommitRequest request);
  /// Waits for transactions that are about to change it. 0 if there is none.
  ports::Task<std::int64_t> position(std::int32_t partition);

  kafka::OffsetCommitRequest commit_of(std::int32_t partition, std::int64_t offset) const;
  void drop_strays() { coordinator_.drops_strays = true; }
  bool take_strays() { return std::exchange(coordinator_.has_strays, false); }

 private:
  ports::Task<kafka::JoinGroupAnswer> ask_to_join();
  ports::Task<kafka::SyncGroupAnswer> sync(const kafka::JoinGroupAnswer& joined);

  KafkaCluster& cluster_;
  const std::string group_;
  const core::Time session_;
  const core::Time rebalance_;
  KafkaCluster::Connection coordinator_;
  bool is_classic_ = false;
  std::string id_;
  std::int32_t generation_ = 0;
  kafka::Uuid topic_{};  // Known from the first KIP-848 assignment.
};

/// Without a name, it is idempotent and has no transactions.
class SimProducer {
 public:
  SimProducer(KafkaCluster& cluster, std::string name)
      : cluster_(cluster), who_{.transactional_id = std::move(name)} {}

  /// As a new process; what the last one left open is aborted.
  ports::Task<ErrorCode> begin();
  ports::Task<ErrorCode> send(std::int32_t partition, std::string value);
  ports::Task<ErrorCode> send_position(kafka::OffsetCommitRequest commit);
  ports::Task<ErrorCode> end(bool commits);

  /// The command log has a later epoch for it.
  bool is_fenced() const;
  /// Requests without a sequence are on their way, which would count for the next transaction of
  /// this epoch. That is so in version 1 of the protocol, with any server.
  bool has_strays() const { return coordinator_.has_strays || group_.has_strays; }

 private:
  KafkaCluster& cluster_;
  kafka::TransactionalProducer who_;
  KafkaCluster::Connection coordinator_;
  KafkaCluster::Connection group_;
  std::map<std::int32_t, KafkaCluster::Connection> leaders_;
  std::map<std::int32_t, std::int32_t> sequences_;
};

}  // namespace sim
