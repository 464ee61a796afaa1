#include "streams/node/node.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "streams/engine/lifecycle/topic_retention.h"
#include "streams/model/features.h"
#include "streams/model/plan/failover_plan.h"
#include "streams/model/plan/wal_stall_tracker.h"
#include "streams/node/balance/balancer.h"
#include "streams/node/founding/database_recorder.h"
#include "streams/node/rollback/guard.h"
#include "streams/node/rollback/recording_log.h"
#include "streams/node/topics/marker_keeper.h"
#include "streams/node/topics/transaction_timeouts.h"

namespace drivers {
namespace {

// How often a node looks whether its write-ahead log hangs, or another's.
constexpr core::Time kWalWatch = std::chrono::milliseconds(100);

// A start that has replayed nothing for so long hangs. A log in a slow bucket is read from its end
// to its beginning before its first record is replayed.
constexpr core::Time kLongestStart = std::chrono::minutes(5);

// What the command log may take for a heartbeat before this node counts as cut off.
constexpr core::Time kLateBeat = std::chrono::seconds(1);

/// The node's last one, if that stopped in order. The next registration forgets it.
std::optional<core::Life> life_that_left(const cluster::Nodes& nodes, core::NodeId node) {
  const cluster::NodeRow* row = nodes.find(node);
  if (row == nullptr || !row->left) return std::nullopt;
  return core::Life{node, row->epoch};
}

}  // namespace

Node::Node(NodePorts ports, NodeOptions options)
    : ports_(std::move(ports)), options_(std::move(options)), loops_(ports_.executor) {
  options_.proposer.seed = ports_.random.next();
  if (ports_.lease != nullptr) {
    options_.engine.is_log_shared = true;
    // Longer than from one heartbeat to the next, or each read would wait for a proof.
    options_.engine.fresh_for =
        std::min(options_.node_timeout / 2, options_.heartbeat_interval + kLateBeat);
    make_recording_log();
  }
  ports::CommandLog& log = recording_log_ ? *recording_log_ : ports_.log;
  proposer_ = std::make_unique<Proposer>(ports_.executor, log, ports_.timers, options_.proposer);
  archive_ = std::make_unique<LogArchive>(ports_.executor, *proposer_, ports_.store, ports_.timers,
                                          ports_.lease != nullptr);
  archive_->log_line = [this](const std::string& line) { log_line(line); };
  if (ports_.lease != nullptr) make_rollback_guard();
}

Node::~Node() = default;

ports::Task<core::Result<void>> Node::start() {
  proposer_->on_change([this](const stream::ViewPtr& view) {
    if (failover_) failover_->observe(*view);
    if (engine_) engine_->observe(*view);
  });
  CO_TRY_VOID(co_await proposer_->start());
  loops_.spawn(run_proposer());
  CO_TRY(const Admission::Admitted admitted, co_await admit());
  wal_place_ = admitted.wal_place;
  if (!admitted.is_database_recorded) {
    loops_.spawn(retry_recording_database(
        marker_stores(ports_.store, ports_.wals), proposer_->view()->nodes.cluster.identity,
        {options_.label, options_.founding.database}, ports_.timers));
  }
  loops_.spawn(run_archive());
  if (rollback_guard_) loops_.spawn(run_rollback_watch());
  make_heartbeat();
  const core::Time asked = ports_.timers.now();
  const std::optional<core::Life> left = life_that_left(proposer_->view()->nodes, options_.node);
  CO_TRY_VOID(co_await heartbeat_->register_node());
  make_engine(admitted, asked);
  loops_.spawn(run_heartbeat());
  const auto has_started = std::make_shared<bool>(false);
  if (ports_.lease != nullptr) loops_.spawn(watch_start(has_started));
  CO_TRY_VOID(co_await engine_->start(left && next(left->epoch) == life().epoch));
  *has_started = true;
  loops_.spawn(run_archive_keeper());
  loops_.spawn(run_retention());
  loops_.spawn(engine_->run_cleaner());
  loops_.spawn(engine_->run_wal_eraser());
  loops_.spawn(run_markers());
  loops_.spawn(run_transaction_timeouts());
  if (ports_.lease == nullptr) co_return core::Result<void>{};
  make_failover(admitted);
  loops_.spawn(lease_->run());
  loops_.spawn(failover_->run());
  loops_.spawn(run_balancer(*engine_, failover_->clock(), options_));
  loops_.spawn(watch_wal());
  loops_.spawn(try_wal_for_others());
  co_return core::Result<void>{};
}

ports::Task<core::Result<Admission::Admitted>> Node::admit() {
  AdmissionOptions options;
  core::Random& random = ports_.random;
  options.node = options_.node;
  options.label = options_.label;
  options.founding = options_.founding;
  options.fresh_identity = {random.next() | 1, random.next()};
  options.fresh_objects = {random.next() | 1, random.next()};
  options.fresh_wal = {random.next() | 1, random.next()};
  options.newest_format = options_.newest_format;
  options.log_line = [this](const std::string& line) { log_line(line); };
  if (rollback_guard_) {
    options.check_rollback = [this](core::WalPlace own, bool has_store,
                                    std::vector<stream::DataObject> orphans) {
      wal_place_ = own;
      return rollback_guard_->check_start(std::move(own), has_store, std::move(orphans));
    };
  }
  Admission admission(*proposer_, ports_.log, ports_.store, ports_.wals, std::move(options));
  co_return co_await admission.run();
}

void Node::make_recording_log() {
  RecordingLog::Hooks hooks{[this] { return proposer_->view()->nodes.cluster.identity; },
                            [this](const std::string& line) { log_line(line); },
                            [this] { return rollback_guard_->is_server_checked(); }};
  recording_log_ = std::make_unique<RecordingLog>(ports_.log, ports_.store, ports_.timers,
                                                  options_.node, std::move(hooks));
}

void Node::make_rollback_guard() {
  RollbackGuard::Ports with{*proposer_,
                            ports_.log,
                            ports_.store,
                            ports_.timers,
                            [this](core::WalPlace place) { return wals_at(std::move(place)); },
                            [this](const std::string& line) { log_line(line); }};
  // A third of the time after which a takeover counts as stuck.
  rollback_guard_ = std::make_unique<RollbackGuard>(std::move(with), options_.lease_ttl);
}

void Node::make_heartbeat() {
  HeartbeatOptions beating;
  beating.node = options_.node;
  beating.address = options_.address;
  beating.kafka = options_.kafka;
  beating.kafka_external = options_.kafka_external;
  beating.slots = options_.slots;
  beating.build = options_.build;
  beating.newest_format = options_.newest_format;
  beating.token = ports_.random.next() | 1;
  beating.interval = options_.heartbeat_interval;
  beating.beat = [this](core::Life life) { return beat(life); };
  beating.on_beat = [this](core::Time sent) { engine_->note_heartbeat(sent); };
  heartbeat_ = std::make_unique<Heartbeat>(*proposer_, ports_.timers, std::move(beating));
}

/// What this node says of itself. Its readers take a newer view when they miss something, so what
/// is applied now is the oldest that they still need.
cluster::Heartbeat Node::beat(core::Life life) {
  const WalStatus wal = engine_->status().wal();
  // A node whose writes fail quickly, or that is stopping, has no write that waits. A stuck node
  // must not conclude from this that its streams would be served here.
  const bool is_unable =
      (wal.is_failing || is_leaving_) &&
      stream::is_another_stuck(proposer_->view()->nodes, life, options_.stall_timeout());
  const core::Time waits = wal.is_open && !is_unable ? wal.stuck_for : options_.stall_timeout();
  const auto stuck = std::chrono::duration_cast<std::chrono::milliseconds>(waits);
  const bool records_length =
      proposer_->view()->nodes.cluster.supports(stream::feature::kWalLengths);
  return {.life = life,
          .used = proposer_->view()->applied,
          .stuck_ms = static_cast<std::uint64_t>(stuck.count()),
          .wal_length = records_length ? wal.length : 0};
}

EnginePorts Node::engine_ports(const Admission::Admitted& admitted) {
  return {ports_.executor, *proposer_,    *archive_,          ports_.store,
          ports_.wals,     ports_.timers, admitted.wal_place, admitted.is_store_checked};
}

void Node::make_engine(const Admission::Admitted& admitted, core::Time registered) {
  EngineHooks hooks{[this](const core::Error& error) { on_fatal(error); },
                    [this](const std::string& line) { log_line(line); },
                    [this] { return ports_.lease == nullptr || (lease_ && lease_->is_held()); }};
  engine_ =
      std::make_unique<Engine>(engine_ports(admitted), life(), options_.engine, std::move(hooks));
  engine_->note_heartbeat(registered);
  engine_->observe(*proposer_->view());
}

void Node::make_failover(const Admission::Admitted& admitted) {
  lease_ = std::make_unique<LeaseKeeper>(*ports_.lease, ports_.timers, life(), options_.lease_ttl);
  FailoverOptions failing;
  failing.tick = options_.failover_tick;
  failing.silence_limit =
      cluster::silence_limit(options_.node_timeout, options_.heartbeat_interval);
  failing.patience = options_.lease_ttl * 3;
  failover_ = std::make_unique<Failover>(
      *engine_, engine_ports(admitted),
      [this](core::WalPlace place) { return wals_at(std::move(place)); }, *lease_,
      std::move(failing));
  failover_->check_rollback = [this](core::NodeId dead, std::set<core::NodeId> suspects) {
    return rollback_guard_->check_takeover(dead, std::move(suspects));
  };
  failover_->on_fatal = [this](const core::Error& error) { on_fatal(error); };
}

/// Opened once: a takeover that is tried again must not begin with what is known already.
ports::Task<core::Result<ports::WalStore*>> Node::wals_at(core::WalPlace place) {
  if (place.store == wal_place_.store) co_return &ports_.wals;
  if (const auto known = other_wals_.find(place.store); known != other_wals_.end()) {
    co_return known->second.get();
  }
  if (!ports_.open_wals) {
    co_return core::fail(core::Errc::unavailable, "the fenced node's write-ahead log is at " +
                                                      place.url + ", but this node can only read " +
                                                      wal_place_.url);
  }
  CO_TRY(std::shared_ptr<ports::WalStore> opened, ports_.open_wals(place.url));
  const core::ClusterIdentity cluster = proposer_->view()->nodes.cluster.identity;
  CO_TRY(const core::WalPlace found, co_await opened->claim(cluster, core::StoreId(), false));
  if (found.store != place.store) {
    co_return core::fail(core::Errc::unavailable,
                         "the fenced node's write-ahead log is at " + place.url + " (store " +
                             core::text_of(place.store) +
                             "), but on this node that location holds store " +
                             core::text_of(found.store));
  }
  co_return other_wals_.emplace(place.store, std::move(opened)).first->second.get();
}

ports::Task<core::Result<void>> Node::stop_engine() {
  is_leaving_ = true;
  return engine_->stop();
}

ports::Task<void> Node::leave() {
  is_leaving_ = true;
  if (lease_) co_await lease_->release();
  if (const auto fenced = co_await heartbeat_->fence_self(); !fenced) {
    log_line("could not record this node's shutdown in the command log: " + fenced.error().context);
  }
  co_await loops_.end();
}

ports::Task<void> Node::run_proposer() {
  const auto ended = co_await proposer_->run();
  if (!ended && !is_leaving_) on_fatal(ended.error());
}

ports::Task<void> Node::run_archive() {
  const core::Error error = co_await archive_->run();
  on_fatal(error);
}

ports::Task<void> Node::run_archive_keeper() {
  ArchiveKeeper::Ports with{*archive_, *proposer_, ports_.store, ports_.timers,
                            [this] { return engine_->holds_lease(); }};
  ArchiveKeeper keeper(std::move(with), life(), options_.archive);
  co_await keeper.run();
}

ports::Task<void> Node::run_heartbeat() {
  const core::Error error = co_await heartbeat_->run();
  if (!is_leaving_) on_fatal(error);
}

ports::Task<void> Node::run_rollback_watch() {
  const core::Time period = 2 * options_.heartbeat_interval;
  const core::Error error = co_await rollback_guard_->watch(options_.node, period);
  if (!is_leaving_) on_fatal(error);
}

ports::Task<void> Node::run_retention() {
  TopicRetention retention(*engine_);
  co_await retention.run();
}

ports::Task<void> Node::run_markers() {
  Engine& engine = *engine_;
  MarkerKeeper keeper(engine, stream::MarkerKind::partition, [&engine](stream::MarkerDebt debt) {
    return engine.transactions().end_transaction(debt.stream, debt.marker);
  });
  co_await keeper.run();
}

ports::Task<void> Node::run_transaction_timeouts() {
  TransactionTimeouts timeouts(*engine_);
  co_await timeouts.run();
}

/// Its heartbeats keep the others from taking over, also if its earlier logs never answer.
ports::Task<void> Node::watch_start(std::shared_ptr<const bool> has_started) {
  const core::Time limit = std::max(options_.node_timeout, kLongestStart);
  core::Time moved = ports_.timers.now();
  stream::WalStallTracker stall(life(), options_.stall_timeout());
  for (std::uint64_t replayed = 0; !*has_started;) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kWalWatch);
    const std::uint64_t now_replayed = engine_->status().stats().replayed_records;
    const core::Time now = ports_.timers.now();
    // A start needs the command log as well, which is nobody's fault here.
    const bool is_cut_off = now - engine_->status().gauges().alive_at > options_.node_timeout;
    if (std::exchange(replayed, now_replayed) != now_replayed || is_cut_off) moved = now;
    const bool is_local = stall.observe(proposer_->view()->nodes, now - moved, now);
    if (is_local && now - moved >= limit && !*has_started) co_await give_up_streams();
  }
}

/// Rule P13: a node whose log hangs while another's works hands its streams over by its own death.
ports::Task<void> Node::watch_wal() {
  stream::WalStallTracker stall(life(), options_.stall_timeout());
  for (;;) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kWalWatch);
    const bool is_local = stall.observe(proposer_->view()->nodes, engine_->status().wal().stuck_for,
                                        ports_.timers.now());
    if (is_local) co_await give_up_streams();
  }
}

ports::Task<void> Node::give_up_streams() {
  (void)co_await heartbeat_->fence_self();
  on_fatal(
      core::Error{core::Errc::fenced,
                  "this node's write-ahead log hangs and another node's does not, so this node "
                  "releases its streams and exits; check its disk or its connection to the store"});
}

/// The other half of P13: who has nothing to write would not notice that its log hangs as well, and
/// the one that has would give up its streams for nothing.
ports::Task<void> Node::try_wal_for_others() {
  for (;;) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kWalWatch);
    const stream::ViewPtr view = proposer_->view();
    const bool is_idle = engine_->status().wal().stuck_for == core::Time::zero();
    if (is_idle && stream::is_another_stuck(view->nodes, life(), options_.stall_timeout())) {
      (void)co_await engine_->prove_wal();  // What came of it shows in the next heartbeat.
    }
  }
}

}  // namespace drivers
