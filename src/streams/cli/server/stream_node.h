#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <memory>
#include <optional>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/directory_lock.h"
#include "base/cli/server/stop_guard.h"
#include "base/core/random.h"
#include "base/ports/command_log.h"
#include "base/ports/signal.h"
#include "base/web/page_handler.h"
#include "streams/adapters/relay/relay.h"
#include "streams/adapters/worker/background_worker.h"
#include "streams/cli/server/descriptors.h"
#include "streams/cli/server/doorkeeper.h"
#include "streams/cli/server/fsck/online_fsck.h"
#include "streams/cli/server/listeners.h"
#include "streams/cli/server/serve_options.h"
#include "streams/http/admin/node_admin.h"
#include "streams/http/admin_handler.h"
#include "streams/http/metrics.h"
#include "streams/http/operator_handler.h"
#include "streams/http/relay_handler.h"
#include "streams/http/stream_handler.h"
#include "streams/kafka/kafka_handler.h"
#include "streams/node/backup/backup_coordinator.h"
#include "streams/node/node.h"
#include "streams/node/topics/committed_streams.h"
#include "streams/ports/lease.h"
#include "streams/ports/object_store.h"
#include "streams/ports/wal.h"

namespace adapters {
class WalFolders;
}

namespace app {

/// How many threads have connections alone; 0: the logic thread has them.
std::size_t network_threads(const ServeOptions& options);

/// One stream node from start to stop: owns every adapter and driver and puts them together.
///
///     listen ──> lock, open stores ──> replay the command log ──> register ──> recover ──> ready
///     stop: unready ──> drain ──> end live reads ──> stop listening ──> upload, close ──> fence
///
/// `run` blocks; its thread is the logic thread. Whatever must not go on ends the process at once:
/// every start recovers, so a crash is the safe way out.
class StreamNode {
 public:
  StreamNode(const ServeOptions& options, const DescriptorPlan& descriptors);
  StreamNode(const StreamNode&) = delete;
  StreamNode& operator=(const StreamNode&) = delete;
  ~StreamNode();

  /// Returns the exit status of the process.
  int run();

 private:
  core::Result<void> listen();
  core::Result<void> open_stores();
  core::Result<void> open_wals();
  bool is_alone() const;
  ports::Task<void> live();
  ports::Task<core::Result<void>> start();
  void make_node();
  void make_admin();
  ports::HttpHandler& front();
  ports::HttpHandler& admin_front();
  ports::Task<void> stop_when_asked();
  ports::Task<void> stop();
  void make_kafka();
  void serve_kafka();
  void on_signal(int number);

  // First: before all threads, and to the end of what they leave.
  StopGuard guard_{
      "Acknowledged writes are in the write-ahead log and will be recovered at the next start"};
  const ServeOptions options_;
  const DescriptorPlan descriptors_;
  boost::asio::io_context logic_{1};
  boost::asio::thread_pool aside_;  // For large bodies.
  adapters::AsioTimers timers_;
  ports::Signal stop_asked_;
  drivers::Phases* phases_ = nullptr;  // Of --phase-file.
  bool is_stop_asked_ = false;
  bool was_cut_ = false;  // Connections outlasted the stop.
  int status_ = 0;

  std::optional<adapters::DirectoryLock> lock_;
  std::unique_ptr<ports::CommandLog> log_;
  std::unique_ptr<ports::ObjectStore> store_;
  std::unique_ptr<ports::ObjectStore> wal_objects_;  // Of an object chain.
  std::unique_ptr<ports::WalStore> wals_;
  std::unique_ptr<ports::WalSegments> segments_;  // Null unless the WAL and the data are files.
  adapters::WalFolders* chains_ = nullptr;        // What `wals_` is, unless it is local.
  std::unique_ptr<ports::Lease> lease_;           // Null: this node is alone.
  core::Random random_;
  adapters::BackgroundWorker cleaner_worker_;  // Outlives node_, and needs logic_.
  std::unique_ptr<drivers::Node> node_;

  drivers::HttpMetrics metrics_;
  std::unique_ptr<drivers::CommittedStreams> committed_;  // What HTTP sees of the engine.
  std::unique_ptr<drivers::StreamHandler> stream_handler_;
  std::unique_ptr<adapters::HttpRelay> relay_;
  std::unique_ptr<drivers::RelayHandler> relay_handler_;
  std::unique_ptr<drivers::KafkaService> kafka_service_;  // Null: --no-kafka, as the next ones.
  std::unique_ptr<drivers::GroupCoordinator> groups_;
  std::unique_ptr<drivers::TransactionCoordinator> transactions_;
  std::unique_ptr<drivers::KafkaHandler> kafka_handler_;
  std::unique_ptr<OnlineFsck> fsck_;  // The latest one.
  std::unique_ptr<drivers::NodeAdmin> admin_;
  std::unique_ptr<drivers::StreamTokenKeeper> token_keeper_;
  std::unique_ptr<drivers::AdminHandler> admin_handler_;
  std::unique_ptr<drivers::BackupCoordinator> backups_;
  std::unique_ptr<drivers::OperatorHandler> operator_handler_;
  std::unique_ptr<PageHandler> page_handler_;
  std::unique_ptr<drivers::HeadersHandler> admin_front_;
  Doorkeeper doorkeeper_;
  Listeners listeners_;  // Last: their threads call all of the above.
};

}  // namespace app
