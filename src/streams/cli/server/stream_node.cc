#include "streams/cli/server/stream_node.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cstdlib>
#include <random>
#include <thread>
#include <utility>

#include "base/cli/command.h"
#include "base/cli/server/access_samples.h"
#include "base/cli/server/allocator.h"
#include "base/cli/server/process_samples.h"
#include "base/cli/version.h"
#include "base/ports/concurrency.h"
#include "streams/adapters/files/file_segments.h"
#include "streams/adapters/files/file_wal_store.h"
#include "streams/adapters/postgres/log/postgres_log.h"
#include "streams/adapters/postgres/postgres_lease.h"
#include "streams/adapters/postgres/replica_check.h"
#include "streams/adapters/sqlite/sqlite_log.h"
#include "streams/cli/server/chain_place.h"
#include "streams/cli/server/format1_start.h"
#include "streams/cli/server/founding/first_start.h"
#include "streams/cli/server/listener_samples.h"
#include "streams/cli/server/log_location.h"
#include "streams/cli/server/object_stores.h"
#include "streams/cli/server/phase_file.h"
#include "streams/node/topics/topic_appends.h"
#include "streams/protocol/http/answer.h"

namespace app {
namespace {

namespace asio = boost::asio;

std::uint64_t draw_from_system() {
  std::random_device device;
  return (std::uint64_t{device()} << 32) | device();
}

drivers::EngineOptions engine_options(const ServeOptions& options, std::size_t bucket_connections) {
  drivers::EngineOptions engine;
  if (is_s3(options.storage_path)) {
    // Uploads and indexes need connections too.
    engine.reads.max_requests = std::min(engine.reads.max_requests, bucket_connections * 3 / 4);
    engine.cleanup_interval = drivers::cleanup_interval_in_bucket(options.upload_interval);
  } else {
    engine.reads = drivers::ReadOptions::for_directory();
  }
  engine.log_cache_bytes = options.log_cache_bytes;
  engine.block_cache_bytes = options.block_cache_bytes;
  engine.upload_bytes = options.upload_bytes;
  engine.upload_records = options.upload_records;
  engine.wal_queue_bytes = options.wal_queue_bytes;
  engine.wal_patience = options.append_timeout;
  engine.upload_interval =
      std::chrono::duration_cast<std::chrono::milliseconds>(options.upload_interval);
  engine.backlog_bytes = options.backlog_bytes;
  engine.producer_expiry =
      std::chrono::duration_cast<std::chrono::milliseconds>(options.producer_expiry);
  engine.compact_count = options.compact_count;
  engine.sweep_interval =
      std::chrono::duration_cast<std::chrono::milliseconds>(options.sweep_interval);
  engine.cleaner.memory_bytes = options.compaction_memory_bytes;
  engine.cleaner.bytes_per_s = options.compaction_bytes_per_s;
  engine.cleaner.interval = options.compaction_interval;
  engine.erase_within = options.erase_within;
  engine.is_retention_paused = options.is_retention_paused;
  return engine;
}

drivers::ServeOptions serving_options(const ServeOptions& options, const drivers::Engine& engine) {
  drivers::ServeOptions serving;
  serving.long_poll_timeout = options.long_poll_timeout;
  serving.sse_max_duration = options.sse_max_duration;
  serving.sse_heartbeat = options.sse_heartbeat;
  serving.max_answer = options.max_answer_bytes;
  serving.feed_bytes = options.request_memory_bytes / 4;
  serving.roots = durable::StreamRoots(options.stream_prefixes);
  serving.seed = draw_from_system();
  serving.topic_refusal = [&engine](const std::string& name, std::size_t bytes) {
    const stream::ViewPtr view = engine.view();
    const auto refusal = drivers::topic_refusal(drivers::topic_rules_for(*view, name), bytes);
    // The rules have changed meanwhile.
    return refusal.value_or(durable::Refusal{
        400, "the append was rejected by the configuration of the stream's topic"});
  };
  return serving;
}

/// What must not go on ends at once, sockets and all; the next start recovers.
[[noreturn]] void die(const core::Error& error) {
  spdlog::error("exiting immediately: {}", error.context);
  spdlog::default_logger()->flush();
  std::_Exit(kFailed);
}

/// `loss` names what a failover to one of those replicas can lose.
void warn_of_asynchronous_replicas(const adapters::PostgresPlace& place, const char* loss) {
  const auto replicas = adapters::count_only_asynchronous_replicas(place);
  if (!replicas) {
    spdlog::warn("{}", replicas.error().context);
  } else if (*replicas > 0) {
    spdlog::warn(
        "PostgreSQL {} has only asynchronous replicas ({}): promoting one can lose {}. Set "
        "synchronous_standby_names on the server",
        place.name, *replicas, loss);
  }
}

/// A stop that is not done then hangs: what is uploaded at a stop is given the time that requests
/// in flight left of theirs, and this.
constexpr core::Time kStopSlack = std::chrono::seconds(5);

/// How often a stop looks whether a check of all that is stored has ended.
constexpr core::Time kCheckPause = std::chrono::milliseconds(20);

/// What a node that another one relays to may take beyond what its clients ask it to wait.
constexpr core::Time kRelaySlack = std::chrono::seconds(30);

}  // namespace

/// Connections on the logic thread cost no change of threads, which on two cores is worth more than
/// a second thread: docs/internals/http-server.md.
std::size_t network_threads(const ServeOptions& options) {
  if (options.network_threads) return *options.network_threads;
  const std::size_t cores = std::thread::hardware_concurrency();
  return cores <= 2 ? 0 : cores - 1;
}

StreamNode::StreamNode(const ServeOptions& options, const DescriptorPlan& descriptors)
    : options_(options),
      descriptors_(descriptors),
      aside_(std::max<std::size_t>(network_threads(options), 1)),
      stop_asked_(logic_.get_executor()),
      random_(draw_from_system()),
      doorkeeper_(options_, timers_),
      listeners_(options_, network_threads(options_), logic_) {}

StreamNode::~StreamNode() = default;

int StreamNode::run() {
  // Ports first: whoever finds them taken must not have written anything.
  for (const auto step : {&StreamNode::listen, &StreamNode::open_stores, &StreamNode::open_wals}) {
    if (const auto done = (this->*step)(); !done) {
      const bool is_broken =
          done.error().code == core::Errc::corrupt || done.error().code == core::Errc::unknown ||
          (options_.meta.postgres && done.error().code == core::Errc::unavailable);
      return complain("serve", done.error().context, is_broken ? kFailed : kUsage);
    }
  }
  ports::spawn(logic_.get_executor(), live());
  logic_.run();
  if (was_cut_) {
    // A request that was cut may still hang between its network thread and this one. It holds
    // parts of both, so neither can be taken down around it.
    spdlog::default_logger()->flush();
    std::_Exit(status_);
  }
  return status_;
}

core::Result<void> StreamNode::listen() {
  TRY_VOID(doorkeeper_.open());
  return listeners_.listen(descriptors_);
}

void StreamNode::make_kafka() {
  if (listeners_.kafka() == nullptr) return;
  drivers::KafkaOptions how;
  how.workers = aside_.get_executor();
  how.max_batch = options_.max_body_bytes;
  how.default_partitions = options_.kafka_partitions;
  how.creates_topics = options_.makes_asked_topics;
  how.max_transaction_timeout = options_.kafka_max_transaction_timeout;
  how.groups = options_.kafka_groups;
  how.security_protocol = listeners_.kafka_security_protocol();
  how.listen_address = listeners_.kafka_bound_address();
  kafka_service_ = std::make_unique<drivers::KafkaService>(*node_->engine(), how);
  groups_ = std::make_unique<drivers::GroupCoordinator>(*node_->engine(), how.groups,
                                                        core::Random(draw_from_system()));
  ports::spawn(logic_.get_executor(), groups_->janitor.run());
  transactions_ = std::make_unique<drivers::TransactionCoordinator>(*node_->engine(), *groups_,
                                                                    how.max_transaction_timeout);
  kafka_handler_ = std::make_unique<drivers::KafkaHandler>(
      *node_->engine(), *kafka_service_, *groups_, *transactions_, logic_.get_executor(), how);
}

void StreamNode::serve_kafka() {
  adapters::FrameServer* server = listeners_.kafka();
  if (server == nullptr) return;
  server->serve(doorkeeper_.before_kafka(*kafka_handler_, drivers::KafkaListener::first));
  if (adapters::FrameServer* external = listeners_.external_kafka()) {
    external->serve(doorkeeper_.before_kafka(*kafka_handler_, drivers::KafkaListener::external));
  }
}

core::Result<void> StreamNode::open_stores() {
  TRY_VOID(check_credentials("--storage", options_.storage_path));
  TRY_VOID(check_credentials("--wal", options_.wal.path));
  TRY_VOID(check_may_create_log(options_));
  if (options_.meta.postgres) {
    // Who may write is the log's business: nodes elsewhere have it open too.
    TRY(log_, adapters::PostgresLog::open(logic_.get_executor(), *options_.meta.postgres));
    warn_of_asynchronous_replicas(
        *options_.meta.postgres,
        "the newest command log entries, after which no node starts until you run "
        "`clouduler admin recover`");
    const auto patience = std::chrono::duration_cast<std::chrono::milliseconds>(options_.lease_ttl);
    lease_ = std::make_unique<adapters::PostgresLease>(*options_.meta.postgres, patience / 4);
  } else if (options_.meta.in_memory) {
    TRY(log_, adapters::SqliteLog::open(logic_.get_executor(), ":memory:"));
  } else {
    TRY(lock_, adapters::DirectoryLock::take(log_directory(options_.meta)));
    TRY_VOID(convert_format1(options_, random_, timers_.wall_now()));
    TRY(log_, adapters::SqliteLog::open(logic_.get_executor(), options_.meta.path));
  }
  TRY(store_, open_objects(options_.storage_path, timers_, descriptors_.object_store));
  return {};
}

core::Result<void> StreamNode::open_wals() {
  const core::Random random(draw_from_system());
  if (options_.wal.kind == WalKind::local) {
    adapters::FileWalOptions segments;
    segments.segment_bytes = options_.wal_segment_bytes;
    TRY(auto wals, adapters::FileWalStore::open(options_.wal.path, random, std::move(segments)));
    if (auto* files = dynamic_cast<adapters::FileStore*>(store_.get())) {
      segments_ = std::make_unique<adapters::FileSegments>(*wals, *files);
    }
    wals_ = std::move(wals);
    return {};
  }
  // Not the one of the data objects: a large one there must keep no append waiting.
  TRY(wal_objects_, open_objects(options_.wal.path, timers_, descriptors_.wal_store));
  if (is_postgres(options_.wal.path)) {
    TRY(const auto database, adapters::parse_postgres_url(options_.wal.path));
    warn_of_asynchronous_replicas(database, "acknowledged records");
  }
  const std::string url = chain_url(options_.wal.path);
  adapters::ChainOptions chain;
  chain.least_between = options_.wal_flush;
  if (is_s3(options_.wal.path)) {
    // A nearby store's short pauses are not worth further requests.
    chain.least_hedge_delay = std::chrono::milliseconds(50);
    chain.max_in_flight = adapters::kMaxChainDepth;
  }
  chain.is_alone = is_alone();
  auto chains = shared_wals_in(*wal_objects_, timers_, random, url, chain);
  chains_ = chains.get();
  wals_ = std::move(chains);
  return {};
}

/// Whether no other process writes to the log, nor to the write-ahead logs.
bool StreamNode::is_alone() const {
  return !options_.meta.postgres && is_path(options_.wal.path);
}

void StreamNode::on_signal(int number) {
  spdlog::info("stopping: signal {}", number);
  is_stop_asked_ = true;
  stop_asked_.notify_all();
}

ports::Task<void> StreamNode::live() {
  if (const auto started = co_await start(); !started) {
    const bool is_refused = started.error().code == core::Errc::invalid ||
                            started.error().code == core::Errc::conflict ||
                            started.error().code == core::Errc::not_found;
    (void)complain("serve", started.error().context, 0);
    std::_Exit(is_refused ? kUsage : kFailed);
  }
  co_await ports::first_of(stop_when_asked(), doorkeeper_.run_expiry(), admin_->watch_problems());
}

ports::Task<void> StreamNode::stop_when_asked() {
  while (!is_stop_asked_) co_await stop_asked_.wait();
  co_await stop();
}

ports::Task<core::Result<void>> StreamNode::start() {
  const auto executor = logic_.get_executor();
  // A store that lets two writers create one object would let two nodes own one stream.
  CO_TRY_VOID(co_await prove_objects(options_.storage_path, timers_));
  if (options_.wal.path != options_.storage_path) {
    CO_TRY_VOID(co_await prove_objects(options_.wal.path, timers_));
  }
  if (chains_ != nullptr && !is_s3(options_.wal.path)) {
    const auto proved = co_await chains_->probe();
    // Nobody shares it, so a disk that takes nothing is no reason not to read.
    const bool may_pass = !proved && (proved.error().code == core::Errc::full ||
                                      proved.error().code == core::Errc::unavailable);
    if (!proved && !(is_alone() && may_pass)) co_return proved;
  }
  if (!options_.phase_file.empty()) {
    CO_TRY(phases_, open_phase_file(options_.phase_file));
  }
  make_node();
  CO_TRY_VOID(co_await node_->start());
  drivers::Engine& engine = *node_->engine();

  adapters::HttpServer& server = listeners_.http();
  committed_ = std::make_unique<drivers::CommittedStreams>(engine, aside_.get_executor());
  drivers::ServeOptions serving = serving_options(options_, engine);
  serving.aside = aside_.get_executor();
  make_kafka();
  serving.engine = &engine;
  serving.groups = groups_.get();
  stream_handler_ = std::make_unique<drivers::StreamHandler>(
      *committed_, executor, server.executors(), timers_, metrics_, std::move(serving));
  // If this fails, the first producer that needs an ID retries it.
  if (kafka_service_ && engine.status().wal().is_open)
    (void)co_await kafka_service_->producers.reserve_producer_ids();
  make_admin();
  backups_ = std::make_unique<drivers::BackupCoordinator>(engine);
  ports::spawn(logic_.get_executor(), backups_->run());
  // From here on a signal asks for a stop; before, it ends the process at once.
  guard_.arm([this](int number) { asio::post(logic_, [this, number] { on_signal(number); }); },
             options_.shutdown_drain + options_.shutdown_timeout + kStopSlack);
  doorkeeper_.update(node_->proposer().view());
  listeners_.streams().open(doorkeeper_.before_streams(front()));
  listeners_.admin().open(admin_front());
  serve_kafka();
  spdlog::info("listening: {}", listeners_.text());
  spdlog::info(
      "open file limit is {}: allowing up to {} stream connections and {} admin connections",
      descriptors_.limit, descriptors_.streams, descriptors_.admin);
  // What loading the view and replaying needed for a moment is given back to the system.
  release_free_memory();
  const drivers::EngineStats& stats = engine.status().stats();
  spdlog::info(
      "ready: node {} at epoch {}, {} streams, {} write-ahead log records replayed "
      "({} bytes)",
      raw(node_->life().node), raw(node_->life().epoch), node_->proposer().view()->streams.size(),
      stats.replayed_records, stats.replayed_bytes);
  co_return core::Result<void>{};
}

/// Who answers clients first. The web page is relayed for either way: it goes nowhere else.
ports::HttpHandler& StreamNode::front() {
  adapters::HttpRelayOptions relaying;
  relaying.mark = std::string(drivers::RelayHandler::kMark) + ": 1\r\n";
  relaying.own_headers = std::string(durable::common_headers());
  relaying.silence_timeout =
      std::max(options_.long_poll_timeout, options_.sse_max_duration) + kRelaySlack;
  relaying.trust = std::make_shared<adapters::TlsTrust>(options_.tls_authorities);
  relaying.trust->follow_file();
  relay_ =
      std::make_unique<adapters::HttpRelay>(listeners_.http().executors(), std::move(relaying));
  relay_handler_ = std::make_unique<drivers::RelayHandler>(*stream_handler_, *relay_);
  if (options_.relays) return *relay_handler_;
  return *stream_handler_;
}

/// Who answers operators first.
ports::HttpHandler& StreamNode::admin_front() {
  drivers::OperatorHandler::Options how;
  how.is_loopback = options_.admin_listen.is_loopback();
  how.readers = options_.admin_origins;
  token_keeper_ = std::make_unique<drivers::StreamTokenKeeper>(*node_->engine());
  admin_handler_ = std::make_unique<drivers::AdminHandler>(
      drivers::AdminParts{logic_.get_executor(), admin_.get(), &metrics_, node_.get(),
                          backups_.get(), token_keeper_.get(), &doorkeeper_.book()});
  operator_handler_ =
      std::make_unique<drivers::OperatorHandler>(*admin_handler_, *relay_handler_, std::move(how));
  page_handler_ = std::make_unique<PageHandler>(doorkeeper_.before_admin(*operator_handler_));
  admin_front_ =
      std::make_unique<drivers::HeadersHandler>(*page_handler_, durable::common_headers());
  return *admin_front_;
}

void StreamNode::make_admin() {
  drivers::NodeAdminOptions admin{options_.cluster_id, options_.newest_format,
                                  listeners_.kafka() != nullptr};
  admin.add_samples = [this](std::vector<drivers::Sample>& samples) {
    const auto end = std::back_inserter(samples);
    std::ranges::move(process_samples(), end);
    add_http_samples(samples, listeners_.http());
    add_memory_samples(samples, listeners_.memory().stats());
    std::ranges::move(access_samples(doorkeeper_.book(), listeners_.certificate()), end);
    if (kafka_handler_) add_kafka_samples(samples, *kafka_handler_, listeners_.kafka_stats());
  };
  admin.begin_fsck = [this] {
    const auto suspect = [this](const std::string& name) { node_->engine()->suspect_object(name); };
    fsck_ = std::make_unique<OnlineFsck>(logic_.get_executor(), *log_, options_, suspect);
  };
  admin.fsck = [this] { return fsck_ ? fsck_->facts() : admin::StorageCheck(); };
  if (const adapters::CertificateFiles* certificate = listeners_.certificate()) {
    admin.certificate_end = [certificate] { return certificate->ends_ms(); };
  }
  admin_ = std::make_unique<drivers::NodeAdmin>(*node_, std::move(admin));
}

void StreamNode::make_node() {
  drivers::NodeOptions node;
  node.node = options_.node_id;
  node.label = options_.cluster_id;
  node.founding = options_.founding;
  node.address = listeners_.http_address();
  node.kafka = listeners_.kafka_address();
  node.kafka_external = listeners_.external_kafka_address();
  node.slots = static_cast<std::uint32_t>(options_.slots);
  node.build = kVersion;
  node.newest_format = options_.newest_format;
  node.heartbeat_interval = options_.heartbeat_interval;
  node.node_timeout = options_.node_timeout;
  node.wal_stall_timeout = options_.wal_stall_timeout;
  node.lease_ttl = options_.lease_ttl;
  node.engine = engine_options(options_, descriptors_.object_store);
  node.archive.cleanup_interval = node.engine.cleanup_interval;
  node.engine.phases = phases_;
  node.engine.segments = segments_.get();
  node.engine.cleaner.worker = &cleaner_worker_;
  node.proposer.snapshot_entries = options_.snapshot_entries;
  node.proposer.kept_entries = options_.snapshot_entries / 10;
  node.proposer.phases = phases_;
  drivers::NodePorts ports{logic_.get_executor(), *log_,  *store_, *wals_, timers_,
                           lease_.get(),          random_};
  ports.open_wals = [this](const std::string& url) {
    return open_chains_of_another(url, options_.wal.path, timers_,
                                  core::Random(draw_from_system()));
  };
  node_ = std::make_unique<drivers::Node>(std::move(ports), std::move(node));
  node_->proposer().on_change([this](const stream::ViewPtr& view) { doorkeeper_.update(view); });
  node_->on_fatal = die;
  node_->log_line = [](const std::string& line) { spdlog::warn("{}", line); };
}

ports::Task<void> StreamNode::stop() {
  guard_.enter("the drain period (--shutdown-drain-sec)");
  admin_->set_stopping();
  co_await timers_.sleep_until(timers_.now() + options_.shutdown_drain);
  guard_.enter("requests in flight");
  stream_handler_->end_live_reads();
  if (kafka_service_) {
    kafka_service_->waits.end();
    groups_->janitor.end();
  }
  relay_->end_live_reads();
  was_cut_ = !co_await listeners_.drain(options_.shutdown_timeout, timers_);
  if (was_cut_)
    spdlog::warn("--shutdown-timeout-sec has passed: cut the connections that did not end in time");
  backups_->stop();
  guard_.enter("a running fsck to end");
  if (fsck_) fsck_->give_up();
  while (admin_->fsck().running) co_await timers_.sleep_until(timers_.now() + kCheckPause);
  guard_.enter("storage to accept buffered records");
  if (const auto stopped = co_await node_->stop_engine(); !stopped) {
    // Nothing is lost: the write-ahead log has it, and the next start replays it.
    spdlog::warn(
        "some records could not be uploaded before shutdown and will be recovered from the "
        "write-ahead log: {} [not everything was stored away: ]",
        stopped.error().context);
    status_ = kFailed;
  }
  guard_.enter("the command log to record the shutdown");
  co_await node_->leave();
  guard_.enter("files to be closed");
  spdlog::info("stopped");
}

}  // namespace app
