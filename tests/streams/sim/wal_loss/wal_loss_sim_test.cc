#include <fmt/format.h>
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "sim/streams/cluster.h"
#include "sim/streams/draw_engine.h"
#include "sim/streams/recovery/abandon_process.h"
#include "sim/streams/segments/segments.h"
#include "streams/node/recover/database_source.h"
#include "tests/base/sim/setting.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/chains.h"
#include "tests/streams/sim/wal_loss/resending_producer.h"

// Lost, corrupt and truncated WALs. docs/internals/simulation.md lists the checks.

namespace sim {
namespace {
namespace wal_loss_sim_test {

using namespace std::chrono_literals;

constexpr std::uint64_t kEnoughToReachAll = 40;
#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kSeeds = 4;
#else
constexpr std::uint64_t kSeeds = kEnoughToReachAll;
#endif

constexpr core::NodeId kObserver{1001};

enum class Fault { none, lost, corrupt, truncated };
constexpr const char* kFaultNames[] = {"intact", "lost", "corrupt", "truncated"};

/// Even seeds run a single node with a local WAL, and odd seeds three nodes with object chains.
class WalLossRun {
 public:
  WalLossRun(std::uint64_t seed, Reached& reached)
      : is_local_(seed % 2 == 0), reached_(reached), world_(seed) {}
  ~WalLossRun() { world_.kill(kClient); }

  void run() {
    ASSERT_NO_FATAL_FAILURE(start());
    for (int round = 0; round < 4 && !testing::Test::HasFailure(); ++round) {
      incident(static_cast<Fault>(random().below(std::size(kFaultNames))));
    }
    is_paused_ = true;
    world_.run_for(2s);
    for (const ResendingProducer& producer : producers_) check_content(producer);
  }

 private:
  core::Random& random() { return world_.random(); }

  StreamNodeOptions draw_options() {
    StreamNodeOptions options;
    options.heartbeat_interval = 200ms;
    options.node_timeout = options.lease_ttl = 1s;
    options.proposer.resolve_for = 300ms;
    draw_engine(random(), options.engine);
    if (random().chance(60)) options.engine.upload_interval = 60s;
    if (is_local_) {
      options.engine.upload_bytes = 1'000U << random().below(5);
      segments_.attach(options.engine, 2'000);
    }
    return options;
  }

  void start() {
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      StreamNode& node = cluster_.node(i).process();
      // The command locks a single node's directory, so that node cannot restart meanwhile.
      node.restart_pause = is_local_ ? SimWorld::kLongTime : 700ms;
      node.log_line = [this](const std::string& line) { note(line); };
      node.on_give_up = [this](const core::Error& error) { note(error.context); };
      ASSERT_NO_FATAL_FAILURE(start(node));
    }
    for (int i = 0; i < 6; ++i) {
      producers_.push_back({fmt::format("s{}", i), static_cast<Deduplication>(i % 3)});
      ASSERT_TRUE(client_.create(producers_.back().name));
      world_.spawn(kClient, producers_.back().run(world_, cluster_, client_, is_paused_));
    }
  }

  void start(StreamNode& node) {
    if (node.state() == StreamNode::State::down) node.start();
    ASSERT_TRUE(world_.run_until([&] { return node.is_up(); }, 30s)) << node.last_error();
  }

  void note(const std::string& line) {
    if (setting("SIM_PRINT", 0) > 0) fmt::print("{} {}\n", world_.now().count(), line);
    if (line.find("lacks its newest records") == std::string::npos) return;
    EXPECT_EQ(fault_, Fault::truncated) << "false alarm: " << line;
  }

  stream::View view() {
    SimLog log(world_, log_, world_.executor(kObserver));
    return world_.run(kObserver, drivers::read_database(log)).value().state.view;
  }

  std::vector<core::Life> wals_of(const StreamNode& node) {
    std::vector<core::Life> lives;
    const stream::View now = view();
    for (const cluster::LifeRow& row : now.nodes.lives) {
      if (row.life.node == node.id()) lives.push_back(row.life);
    }
    return lives;
  }

  void incident(Fault fault) {
    const std::string& name = producers_[random().below(producers_.size())].name;
    StreamNode& victim = cluster_.find(view().find(name)->owner.node)->process();
    crash_under_load(victim, fault);
    const stream::View before = view();
    const std::vector<core::Life> lives = wals_of(victim);
    ASSERT_FALSE(lives.empty());
    // Only the newest WAL is known to have no acknowledged record after its last heartbeat.
    const core::Life life =
        fault == Fault::truncated ? lives.back() : lives[random().below(lives.size())];
    fault_ = fault;
    note(fmt::format("WAL {}/{} is {}", raw(life.node), raw(life.epoch),
                     kFaultNames[static_cast<int>(fault)]));
    removed_.clear();
    is_local_ ? damage_local(life) : damage_chain({before.nodes.cluster.identity, life});
    if (random().chance(50)) victim.start();
    world_.run_for(3s);
    expect_progress(
        [&](const std::string& one) { return before.find(one)->owner.node != victim.id(); });
    const bool restores = !removed_.empty() && random().chance(40);
    restores ? restore() : abandon(victim);
    ASSERT_NO_FATAL_FAILURE(start(victim));
    expect_progress([](const std::string&) { return true; });
    check_losses(before, victim.id());
    fault_ = Fault::none;
  }

  void crash_under_load(StreamNode& victim, Fault fault) {
    store_.faults().unavailable = store_.faults().lost_answers = wals_.faults().unavailable = 3;
    world_.run_for(std::chrono::milliseconds(random().below(3'000)));
    store_.faults() = {};
    wals_.faults() = {};
    if (random().chance(40)) {  // This can leave two unrecovered WALs.
      victim.crash();
      start(victim);
      world_.run_for(300ms);
    }
    is_paused_ = fault == Fault::truncated;
    if (is_paused_) world_.run_for(1s);
    victim.crash();
    world_.run_for(10ms);  // Its last writes arrive.
    is_paused_ = false;
  }

  void damage_local(core::Life life) {
    if (fault_ == Fault::lost) wals_.lose(life);
    if (fault_ == Fault::truncated) wals_.lose_newest(life, 1 + random().below(3));
    std::vector<SimWalStore::Place> places = wals_.places();
    std::erase_if(places, [life](const auto& place) { return place.life != life; });
    if (fault_ != Fault::corrupt || places.empty()) return;
    const SimWalStore::Place& place = places[random().below(places.size())];
    wals_.flip(life, place.sequence, random().below(place.size));
  }

  void damage_chain(const adapters::WalOwner& owner) {
    const std::string prefix = chain_folder(owner) + (fault_ == Fault::lost ? "" : "0");
    std::vector<std::string> names = store_.names();
    std::erase_if(names, [&](const std::string& name) { return !name.starts_with(prefix); });
    if (fault_ == Fault::none || names.empty()) return;
    if (fault_ == Fault::corrupt) {
      const std::string& name = names[random().below(names.size())];
      return store_.flip(name, random().below(store_.find(name)->size()));
    }
    const std::size_t count = fault_ == Fault::lost ? names.size() : 1 + random().below(3);
    for (; !names.empty() && removed_.size() < count; names.pop_back()) {
      removed_[names.back()] = *store_.find(names.back());
      store_.erase(names.back());
    }
  }

  /// Like a careful operator, this overwrites nothing, and restores the origin last.
  void restore() {
    for (const auto& [name, bytes] : removed_) {
      (void)world_.run(kObserver, store_.put_if_absent(name, {bytes}));
    }
    count("restored");
  }

  void abandon(StreamNode& victim) {
    victim.crash();
    int abandoned = 0;
    for (const core::Life life : wals_of(victim)) {
      adapters::ChainOptions read_only;
      read_only.is_only_looking = true;
      adapters::ChainStore chains(store_, timers_, core::Random(1), "sim://wal", read_only);
      const auto marked = is_local_ ? run_abandon_wal(world_, log_, wals_, life)
                                    : run_abandon_wal(world_, log_, chains, life, 5s);
      note(marked ? fmt::format("abandoned epoch {}", raw(life.epoch)) : marked.error().context);
      if (marked) abandoned += 1;
    }
    if (abandoned == 0) return;
    EXPECT_NE(fault_, Fault::none) << "an intact WAL was abandoned";
    count("abandoned");
    if (abandoned > 1) reached_["later WAL abandoned too"] += 1;
  }

  void count(const char* remedy) {
    reached_[fmt::format("{} {} {}", kFaultNames[static_cast<int>(fault_)],
                         is_local_ ? "local WAL" : "chain", remedy)] += 1;
  }

  void expect_progress(const std::function<bool(const std::string&)>& is_expected) {
    for (const ResendingProducer& producer : producers_) {
      if (!is_expected(producer.name) || testing::Test::HasFailure()) continue;
      const std::uint64_t wanted = producer.appends + 2;
      EXPECT_TRUE(world_.run_until([&] { return producer.appends >= wanted; }, 60s))
          << producer.name << " makes no progress";
    }
  }

  void check_losses(const stream::View& before, core::NodeId victim) {
    const stream::View after = view();
    for (ResendingProducer& producer : producers_) {
      const auto lost_from = std::exchange(producer.lost_from, std::nullopt);
      if (!lost_from) continue;
      const auto& mark = after.find(producer.name)->loss;
      const bool is_new =
          mark && mark->life.node == victim && !before.nodes.is_abandoned(mark->life);
      EXPECT_TRUE(is_new && mark->offset <= *lost_from)
          << producer.name << " lost records from " << *lost_from << " without a report";
      reached_["records resent"] += 1;
    }
  }

  void check_content(const ResendingProducer& producer) {
    if (testing::Test::HasFailure()) return;
    std::string expected = numbered_record(0);
    for (std::uint64_t i = 1; i < producer.next; ++i) expected += " " + numbered_record(i);
    EXPECT_EQ(client_.text(producer.name), expected) << producer.name;
  }

  const bool is_local_;
  Reached& reached_;
  Fault fault_ = Fault::none;
  bool is_paused_ = false;
  std::map<std::string, core::Bytes> removed_;
  std::deque<ResendingProducer> producers_;
  SimWorld world_;
  SimLogStore log_;
  SimStore store_{world_};
  SimWalStore wals_{world_};
  SimSegments segments_{wals_, store_};
  SimLeaseStore lease_{world_};
  SimTimers timers_{world_};
  Cluster cluster_{{world_, log_, store_, lease_, make_chains, is_local_ ? &wals_ : nullptr},
                   is_local_ ? 1U : 3U,
                   draw_options()};
  StreamClient client_{world_, timers_, cluster_};
};

TEST(WalLossSimTest, EveryLossIsReportedAndResentRecordsAreStored) {
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) { WalLossRun(seed, counts).run(); };
  const std::uint64_t count = run_seeds(chosen_seeds(kSeeds), reached, run_one);
  if (count < kEnoughToReachAll) return;
  for (const char* event :
       {"lost local WAL abandoned", "corrupt local WAL abandoned", "truncated local WAL abandoned",
        "lost chain abandoned", "corrupt chain abandoned", "truncated chain abandoned",
        "lost chain restored", "truncated chain restored", "records resent"}) {
    EXPECT_GT(reached[event], 0U) << "no run reached: " << event;
  }
}

}  // namespace wal_loss_sim_test
}  // namespace
}  // namespace sim
