#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/cluster/heartbeat_clock.h"
#include "base/core/random.h"
#include "base/drivers/loops.h"
#include "streams/engine/engine.h"
#include "streams/engine/log/proposer.h"
#include "streams/node/admission.h"
#include "streams/node/archive/archive_keeper.h"
#include "streams/node/failover.h"
#include "streams/node/heartbeat.h"
#include "streams/node/lease_keeper.h"
#include "streams/ports/lease.h"

namespace drivers {

class RollbackGuard;

/// What a node works on. All of it outlives the node.
struct NodePorts {
  ports::asio::any_io_executor executor;
  ports::CommandLog& log;
  ports::ObjectStore& store;
  ports::WalStore& wals;
  ports::Timers& timers;
  ports::Lease* lease = nullptr;  // Null: this node is alone, by its log.
  core::Random& random;           // For identities and tokens: not to be guessed, nor repeated.
  /// Opens another node's logs by the URL that its row has; makes nothing there. None: this node
  /// takes over logs that are where its own are, and no others.
  std::function<core::Result<std::shared_ptr<ports::WalStore>>(const std::string& url)> open_wals{};
};

struct NodeOptions {
  core::NodeId node{};
  std::string label;    // `--cluster-id`.
  std::string address;  // Where clients, and redirects, reach it.
  std::string kafka{};  // The same for Kafka's protocol, HOST:PORT; empty: it does not serve that.
  std::string kafka_external{};  // HOST:PORT of the external Kafka listener, or empty.
  std::uint32_t slots = 1;
  std::string build{};
  /// That this build reads. Tests of upgrades say that it is another one.
  std::uint32_t newest_format = cluster::kNewestFormat;
  core::Time heartbeat_interval = std::chrono::seconds(5);
  core::Time node_timeout = std::chrono::seconds(30);
  core::Time lease_ttl = std::chrono::seconds(10);
  core::Time failover_tick = std::chrono::seconds(1);
  EngineOptions engine;
  ProposerOptions proposer;
  ArchiveOptions archive;
  stream::FoundingOptions founding{};
  std::optional<core::Time> wal_stall_timeout{};  // None: `node_timeout`.

  /// How long only this node's WAL may hang before the node gives up its streams.
  core::Time stall_timeout() const { return wal_stall_timeout.value_or(node_timeout); }
};

/// One life of a stream node, without its adapters and its protocols: what the program and the
/// simulator run alike.
///
///     log ──> Proposer ──> Admission ──> Heartbeat ──> Engine ──> serves
///                                          LeaseKeeper ──> Failover
///
/// Lives on the logic thread.
class Node {
 public:
  Node(NodePorts ports, NodeOptions options);
  ~Node();

  /// Follows the log, compares it with the stores, registers, recovers what earlier lives left, and
  /// begins to work. Errors as of Admission and Engine::start.
  ports::Task<core::Result<void>> start();

  /// Stores everything away and closes the streams (S34). May be called again.
  ports::Task<core::Result<void>> stop_engine();

  /// Ends this life in the log (S35) and all that runs.
  ports::Task<void> leave();

  core::Life life() const { return heartbeat_->life(); }
  const NodeOptions& options() const { return options_; }
  Proposer& proposer() { return *proposer_; }
  LogArchive& archive() { return *archive_; }
  /// Null before the registration.
  Engine* engine() { return engine_.get(); }
  /// Null if this node is alone.
  const LeaseKeeper* lease() const { return lease_.get(); }
  const Failover* failover() const { return failover_.get(); }
  bool is_leaving() const { return is_leaving_; }

  /// This life is over, or cannot go on: the process must end at once.
  std::function<void(const core::Error&)> on_fatal = [](const core::Error&) {};
  std::function<void(const std::string&)> log_line = [](const std::string&) {};

 private:
  ports::Task<core::Result<Admission::Admitted>> admit();
  void make_recording_log();
  void make_rollback_guard();
  void make_heartbeat();
  void make_engine(const Admission::Admitted& admitted, core::Time registered);
  void make_failover(const Admission::Admitted& admitted);
  EnginePorts engine_ports(const Admission::Admitted& admitted);
  ports::Task<core::Result<ports::WalStore*>> wals_at(core::WalPlace place);
  cluster::Heartbeat beat(core::Life life);
  ports::Task<void> run_proposer();
  ports::Task<void> run_archive();
  ports::Task<void> run_archive_keeper();
  ports::Task<void> run_heartbeat();
  ports::Task<void> run_rollback_watch();
  ports::Task<void> run_retention();
  ports::Task<void> run_markers();
  ports::Task<void> run_transaction_timeouts();
  ports::Task<void> watch_start(std::shared_ptr<const bool> has_started);
  ports::Task<void> watch_wal();
  ports::Task<void> give_up_streams();
  ports::Task<void> try_wal_for_others();

  NodePorts ports_;
  NodeOptions options_;
  core::WalPlace wal_place_;  // Of this node's own logs.
  std::map<core::StoreId, std::shared_ptr<ports::WalStore>> other_wals_;
  std::unique_ptr<ports::CommandLog> recording_log_;  // Null if this node is alone.
  std::unique_ptr<Proposer> proposer_;
  std::unique_ptr<LogArchive> archive_;
  std::unique_ptr<RollbackGuard> rollback_guard_;  // Null if this node is alone.
  std::unique_ptr<Heartbeat> heartbeat_;
  std::unique_ptr<Engine> engine_;
  std::unique_ptr<LeaseKeeper> lease_;
  std::unique_ptr<Failover> failover_;
  bool is_leaving_ = false;
  Loops loops_;
};

}  // namespace drivers
