#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "sim/streams/cleaner/worker.h"
#include "tests/streams/sim/backup/backup_client.h"
#include "tests/streams/sim/kafka/kafka_cluster.h"

namespace sim {

/// A KafkaCluster whose nodes compact by key within simulated seconds, and an operator of it.
class CleanerCluster {
 public:
  using Configure = std::function<void(core::Random&, drivers::EngineOptions&)>;
  using MakeCommand = std::function<stream::Command(core::Life)>;

  CleanerCluster(std::uint64_t seed, const Configure& configure,
                 std::uint32_t level = cluster::kNewestFormat);

  /// Runs a client's call to its end.
  template <class T>
  T run(ports::Task<T> call) {
    return world().run(kClient, std::move(call));
  }

  KafkaCluster& kafka() { return kafka_; }
  SimWorld& world() { return kafka_.world; }
  SimWorker& worker() { return *worker_; }
  core::WallMs now_ms() { return kafka_.nodes().node(0).timers().wall_now(); }
  /// The stream must exist in the newest view. The row is valid until the world runs.
  const stream::StreamRow& row(const std::string& name) const { return *kafka_.view().find(name); }
  core::StreamId id_of(const std::string& name) const { return *kafka_.view().names.find(name); }
  StreamNode& owner_of(const std::string& name);

  /// Proposes the command at a random node. Returns whether it is known to hold.
  ports::Task<bool> try_to_propose(MakeCommand make);
  /// Repeats the command at random nodes until one reports that it holds.
  ports::Task<bool> propose(MakeCommand make);
  /// Requests the compaction of a stream, without waiting for it.
  ports::Task<bool> request_compaction(std::string name);
  bool is_requested(const std::string& name) const;

  /// Runs the world until a new request is complete.
  void compact(const std::string& name);

  /// Takes a whole backup. Returns nothing if a fault ended it.
  ports::Task<std::optional<PulledBackup>> back_up();

  /// The name of an object that contains one of these record values, or an empty string.
  std::string object_with(const std::set<std::string>& values);

  /// Runs the world until no object has the values, which must not take minutes.
  testing::AssertionResult erases(const std::set<std::string>& values);

  /// The sum of a counter over all incarnations, including those that have ended.
  std::uint64_t passes();
  std::uint64_t merges();

 private:
  void watch(StreamNode& node);

  // The nodes use these members until `kafka_` is destroyed.
  std::optional<SimWorker> worker_;
  std::optional<BackupClient> backups_;
  std::uint64_t ended_passes_ = 0;
  std::uint64_t ended_merges_ = 0;
  KafkaCluster kafka_;
};

}  // namespace sim
