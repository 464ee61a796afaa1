#include "tests/streams/sim/kafka/kafka_cluster.h"

#include <fmt/format.h>

#include "sim/base/draw.h"
#include "sim/streams/draw_engine.h"
#include "streams/protocol/kafka/client/question.h"
#include "tests/base/sim/setting.h"
#include "tests/streams/sim/chains.h"

namespace sim {
namespace {

constexpr std::size_t kNodes = 3;
constexpr core::Time kPatience = milliseconds(1'500);  // Of clients, for one answer.
constexpr std::uint64_t kSnapshotRecords = 20;         // Groups are written anew all the time.

StreamNodeOptions draw_options(core::Random& random) {
  StreamNodeOptions options;
  draw_engine(random, options.engine);
  options.engine.producer_expiry = drivers::EngineOptions().producer_expiry;
  options.engine.wal_patience = milliseconds(400);
  options.kafka = "simulated:9092";
  options.heartbeat_interval = milliseconds(200);
  options.node_timeout = draw_time(random, seconds(1), seconds(3));
  options.lease_ttl = seconds(1);
  options.proposer.resolve_for = milliseconds(300);
  return options;
}

}  // namespace

KafkaCluster::KafkaCluster(std::uint64_t seed, bool has_disasters, std::uint32_t level)
    : world(seed),
      cluster_({world, log_, store_, lease_, wals_for_seed(seed, level)}, kNodes,
               draw_options(world.random())),
      upgrade_(world, seed) {
  upgrade_.on_finalized = [this] { note("upgrade"); };
  if (has_disasters) add_disasters();
  for (std::size_t i = 0; i < kNodes; ++i) {
    StreamNode& node = cluster_.node(i).process();
    node.patience = kPatience;
    node.options().newest_format = level;
    upgrade_.add(node);
    node.log_line = [this, i](const std::string& line) {
      note(fmt::format("node {}", i + 1), line);
    };
    node.on_view = [this](const stream::ViewPtr& view) {
      if (view->applied > newest_->applied) newest_ = view;
      if (!disasters_) leaders_.observe(*view);  // Two primaries can assign the same epoch.
    };
    node.start();
    CHECK(world.run_until([&node] { return node.is_up(); }, seconds(30)));
  }
  world.spawn(kClient, supervise());
}

KafkaCluster::~KafkaCluster() {
  leaders_.check_epoch_changes();
  world.kill(kClient);
  for (std::size_t i = 0; i < kNodes; ++i) cluster_.node(i).process().crash();
}

void KafkaCluster::add_disasters() {
  core::Random& random = world.random();
  DisasterOptions options;
  options.max_calm = seconds(10);
  options.provoke_percent = random.below(4);
  disasters_ = std::make_unique<Disasters>(cluster_, options, random.next());
  disasters_->on_event = [this](const std::string& event) { note(event); };
  disasters_->on_failure = [](const std::string& failure) { ADD_FAILURE() << failure; };
  const std::uint64_t snapshot_segments = 2 + random.below(20);
  for (std::size_t i = 0; i < kNodes; ++i) {
    cluster_.node(i).process().options().archive.snapshot_segments = snapshot_segments;
  }
  // A write that has not left its node yet dies with it.
  set_wal_delay(milliseconds(random.below(4)));
}

void KafkaCluster::switch_to(SimLogStore& log) {
  for (std::size_t i = 0; i < kNodes; ++i) cluster_.node(i).process().crash();
  fronts_.clear();
  std::exchange(leaders_, {}).check_epoch_changes();  // The new log belongs to another cluster.
  newest_ = std::make_shared<stream::View>();
  for (std::size_t i = 0; i < kNodes; ++i) {
    cluster_.node(i).process().use_database(log, lease_);
    cluster_.node(i).process().start();
  }
}

void KafkaCluster::note(const std::string& what, const std::string& details) {
  static const bool prints = setting("SIM_PRINT", 0) > 0;
  reached[what] += 1;
  if (prints) fmt::print("{:>9} us {}: {}\n", world.now().count(), what, details);
}

KafkaFront& KafkaCluster::front_of(StreamNode& node) {
  std::unique_ptr<KafkaFront>& front = fronts_[node.life()];
  if (front) return *front;
  drivers::GroupOptions groups;
  groups.snapshot_records = kSnapshotRecords;
  front = std::make_unique<KafkaFront>(*node.engine(), world.random().next(), groups);
  world.spawn(node.id(), front->groups.janitor.run());
  return *front;
}

/// Each life gets its front, asked or not: it may owe markers.
ports::Task<void> KafkaCluster::supervise() {
  for (;;) {
    for (std::size_t i = 0; i < kNodes; ++i) {
      StreamNode& node = cluster_.node(i).process();
      if (node.is_up()) front_of(node);
      if (node.state() == StreamNode::State::down && world.random().chance(5)) node.start();
    }
    co_await world.pass(milliseconds(100));
  }
}

ports::Task<core::Result<bool>> KafkaCluster::serve(StreamNode& node, Request request,
                                                    std::shared_ptr<const bool> is_dropped,
                                                    bool reads_offsets) {
  if (world.random().chance(late_percent_) && world.random().chance(20)) {
    note("a late request");
    co_await world.pass(draw_time(world.random(), milliseconds(1), 2 * kPatience));
  }
  if (*is_dropped) co_return false;
  const ErrorCode error = co_await request(front_of(node));
  if (error != ErrorCode::none) note(kafka::name_of(error), fmt::format("by {}", raw(node.id())));
  // A node of a replaced command log has stale state. Its acknowledgements must still hold.
  if (node.is_superseded && (reads_offsets || error != ErrorCode::none)) co_return false;
  co_return !kafka::may_pass(error) && error != ErrorCode::unstable_offset_commit;
}

ports::Task<bool> KafkaCluster::try_once(Connection& connection, Request request,
                                         bool reads_offsets) {
  core::Random& random = world.random();
  if (random.chance(5)) connection.node = random.below(kNodes);  // It broke, and was made anew.
  StreamNode& node = cluster_.node(connection.node).process();
  const auto is_dropped = std::make_shared<bool>(false);
  const auto serving = [this, &node, request, is_dropped, reads_offsets](drivers::Node&) {
    return serve(node, request, is_dropped, reads_offsets);
  };
  const auto is_final = co_await node.ask(serving);
  *is_dropped = connection.drops_strays;
  if (is_final && *is_final) co_return true;
  if (!is_final && is_final.error().code == core::Errc::unknown) connection.has_strays = true;
  connection.node = random.below(kNodes);
  co_await world.pass(draw_time(random, milliseconds(1), milliseconds(30)));
  co_return false;
}

ports::Task<void> KafkaCluster::transfer_some() {
  const stream::ViewPtr now = newest_;
  for (const auto& [id, row] : now->streams) {
    if (row.end == 0 || world.random().chance(30)) continue;
    StreamNode& asked = cluster_.any().process();
    const core::NodeId to = cluster_.any().process().id();
    (void)co_await asked.transfer(row.name, to);
  }
}

void KafkaCluster::set_wal_delay(core::Time delay) {
  wal_delay_ = delay;
  for (std::size_t i = 0; i < kNodes; ++i) cluster_.node(i).wal_objects().faults().delay = delay;
}

void KafkaCluster::strike(ClusterNode& victim) {
  StreamNode& node = victim.process();
  const auto is = [&, lot = world.random().below(8)](std::uint64_t number, const char* name) {
    if (lot == number) note(name, fmt::format("node {}", raw(node.id())));
    return lot == number;
  };
  if (is(0, "crash")) node.crash();
  if (is(1, "pause")) world.pause(node.id());
  if (is(2, "cut log")) node.set_log_faults({.is_cut = true});
  if (is(3, "slow log")) node.set_log_faults({.most_latency = milliseconds(600)});
  if (is(4, "bad log")) node.set_log_faults({10, 10, 10, 10, seconds(1)});
  if (is(5, "hung WAL")) victim.wal_objects().faults().is_hung = true;
  if (is(6, "slow WAL")) victim.wal_objects().faults().delay = milliseconds(100);
  if (node.is_up() && is(7, "stop")) {
    front_of(node).groups.janitor.end();
    node.stop();
  }
}

void KafkaCluster::suffer(core::Time duration) {
  core::Random& random = world.random();
  late_percent_ = random.below(3);
  if (disasters_) disasters_->start();
  upgrade_.start_within(duration / 2);
  for (const core::Time until = world.now() + duration; world.now() < until;) {
    ClusterNode& victim = cluster_.any();
    StreamNode& node = victim.process();
    node.lost_answers = random.below(5);
    strike(victim);
    for (int part = 0; part < 3; ++part) {
      if (random.chance(25)) world.spawn(kClient, transfer_some());
      world.run_for(draw_time(random, milliseconds(1), milliseconds(1'200)));
    }
    world.resume(node.id());
    node.set_log_faults({});
    node.lost_answers = 0;
    victim.wal_objects().faults() = {};
    victim.wal_objects().faults().delay = wal_delay_;
    world.run_for(draw_time(random, milliseconds(1), seconds(1)));
  }
  late_percent_ = 0;
  reached["stand-in leader"] = leaders_.stand_ins();
  if (disasters_) {
    disasters_->stop();
    EXPECT_TRUE(world.run_until([this] { return disasters_->is_calm(); }, seconds(30)))
        << "the recovery does not end";
  }
  EXPECT_TRUE(world.run_until([this] { return upgrade_.is_done(); }, seconds(30)))
      << "the upgrade does not end";
}

}  // namespace sim
