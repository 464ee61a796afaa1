#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/log/entry.h"
#include "sim/base/draw.h"
#include "sim/streams/cluster.h"
#include "sim/streams/upgrade/rolling_upgrade.h"
#include "tests/base/sim/setting.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/chains.h"
#include "tests/streams/sim/stream_client.h"

// A random history, then the command log loses its last N entries, then the history goes on.
// docs/internals/simulation.md lists what is checked.

namespace sim {
namespace {
namespace rollback_sim_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kSeeds = 15;
#else
constexpr std::uint64_t kSeeds = 150;
#endif

// So many seeds end in every possible way.
constexpr std::uint64_t kEnoughToReachAll = 100;

constexpr std::size_t kNodes = 3;

StreamNodeOptions node_options(std::uint64_t seed) {
  StreamNodeOptions options;
  options.newest_format = starting_stream_level(seed);
  options.heartbeat_interval = milliseconds(200);
  options.node_timeout = seconds(1);
  options.lease_ttl = seconds(1);
  options.failover_tick = milliseconds(200);
  options.engine.upload_interval = milliseconds(seed % 2 == 0 ? 100 : 2'000);
  options.engine.sweep_interval = milliseconds(200);
  if (seed % 3 == 0) options.engine.orphan_interval = seconds(2);
  options.engine.compact_count = 3;
  options.proposer.resolve_for = milliseconds(300);
  return options;
}

class RollbackRun {
 public:
  explicit RollbackRun(std::uint64_t seed)
      : world_(seed),
        chance_(seed + 1),
        cluster_(ClusterWorld{world_, log_, store_, lease_, make_chains}, kNodes,
                 node_options(seed)),
        upgrade_(world_, seed) {
    log_.on_entry = [this](const ports::LogEntry& entry) {
      const auto command =
          cmdlog::decode_entry<stream::Command>(cmdlog::Service::stream, entry.payload);
      note(fmt::format("entry {}: command {}", raw(entry.index), command->index()));
    };
    for (std::size_t i = 0; i < kNodes; ++i) {
      node(i).patience = seconds(1);
      node(i).restart_pause = draw_time(chance_, milliseconds(50), seconds(2));
      node(i).on_give_up = [this](const core::Error& error) {
        if (error.context.find("is older than") != std::string::npos) refusal_ = error.context;
      };
      node(i).log_line = [this, i](const std::string& line) {
        note(fmt::format("node {}: {}", i + 1, line));
        was_up_ = was_up_ || line == "is up";
      };
      upgrade_.add(node(i));
      node(i).start();
    }
  }

  /// Returns how the run ended.
  std::string run(Reached& counts) {
    upgrade_.on_finalized = [&counts] { counts["upgrade"] += 1; };
    EXPECT_TRUE(world_.run_until([this] { return count_up() == kNodes; }, seconds(10)));
    upgrade_.start_within(seconds(2));
    work(20 + chance_.below(60), true);
    // The rollback can then remove the entry that finalized the upgrade.
    EXPECT_TRUE(world_.run_until([this] { return upgrade_.is_done(); }, seconds(30)));
    EXPECT_EQ(refusal_, "") << "nothing was rolled back yet";
    const std::vector<std::string> lost = roll_back();
    const core::Index kept = log_.last();
    note(fmt::format("the log is rolled back to entry {}", raw(kept)));
    work(40, false);
    world_.run_for(seconds(10));
    expect_all_stored();
    if (count_up() == kNodes) {
      expect_all_readable();
      return "went on";
    }
    EXPECT_EQ(count_up(), 0u) << "only some nodes have stopped: " << refusal_;
    EXPECT_NE(refusal_, "");
    // A node that ran on the old log has left traces that the newest log does not know.
    if (was_up_ || log_.last() != kept) return "stopped late";
    log_.append(lost);
    EXPECT_TRUE(world_.run_until([this] { return count_up() == kNodes; }, seconds(20)))
        << "the newest log is refused: " << refusal_;
    world_.run_for(seconds(5));
    expect_all_readable();
    const std::vector<std::string> names = store_.names();
    const bool has_marker = std::any_of(names.begin(), names.end(), [](const std::string& name) {
      return name.find("/rollback/") != std::string::npos;
    });
    return has_marker ? "refused with a marker" : "refused without a marker";
  }

 private:
  void note(const std::string& line) const {
    if (prints_) fmt::print(stderr, "{} us: {}\n", world_.now().count(), line);
  }
  StreamNode& node(std::size_t i) { return cluster_.node(i).process(); }
  StreamNode& any_node() { return node(chance_.below(kNodes)); }
  std::size_t count_up() {
    std::size_t up = 0;
    for (std::size_t i = 0; i < kNodes; ++i) up += node(i).is_up() ? 1u : 0u;
    return up;
  }

  void work(std::uint64_t steps, bool with_faults) {
    for (std::uint64_t step = 0; step < steps; ++step) {
      const std::uint64_t what = chance_.below(100);
      if (names_.empty() || what < 10) {
        const std::string name = fmt::format("/{}", ++serial_);
        if (client_.create(name)) names_.push_back(name);
      } else if (what < 20) {
        const std::string name = names_[chance_.below(names_.size())];
        const core::NodeId target = any_node().id();
        (void)world_.run(kClient, any_node().transfer(name, target));
      } else if (what < 24 && with_faults) {
        restart_later(any_node(), chance_.chance(50));
      } else {
        append(names_[chance_.below(names_.size())]);
      }
      world_.run_for(draw_time(chance_, core::Time(0), milliseconds(60)));
    }
  }

  void append(const std::string& name) {
    const std::string text = fmt::format("<record-{}>", ++serial_);
    const auto reply = client_.append(name, text);
    if (!reply || reply->status != stream::AppendStatus::appended) return;
    note(fmt::format("{} is acknowledged in {}", text, name));
    const auto [at, is_new] = acknowledged_[name].emplace(reply->next_offset, text);
    EXPECT_TRUE(is_new) << text << " got the offset of " << at->second << " in " << name;
  }

  void restart_later(StreamNode& victim, bool is_clean) {
    if (is_clean && !victim.is_up()) return;
    is_clean ? victim.stop() : victim.crash();
    world_.at(world_.now() + victim.restart_pause + milliseconds(500), [&victim] {
      if (victim.state() == StreamNode::State::down) victim.start();
    });
  }

  /// Each node crashes, keeps running, or has been cut off from the log for a moment.
  std::vector<std::string> roll_back() {
    const bool do_all_crash = chance_.chance(40);
    LogFaults cut;
    cut.is_cut = true;
    if (!do_all_crash && chance_.chance(50)) any_node().set_log_faults(cut);
    work(chance_.below(10), false);
    for (std::size_t i = 0; i < kNodes; ++i) {
      if (do_all_crash || chance_.chance(50)) restart_later(node(i), false);
    }
    world_.run_for(milliseconds(10));  // Requests of the crashed nodes arrive.
    for (std::size_t i = 0; i < kNodes; ++i) node(i).set_log_faults(LogFaults{});
    was_up_ = false;
    // The entry that founded the cluster stays: without it a new cluster is created.
    const std::uint64_t limit = std::min<std::uint64_t>(raw(log_.last()) - 1, 40);
    return log_.lose_last(1 + chance_.below(1 + chance_.below(limit)));
  }

  void expect_all_stored() {
    std::string bytes;
    for (const std::string& name : store_.names()) bytes += store_.find(name)->view();
    for (const auto& [name, records] : acknowledged_) {
      for (const auto& [end, text] : records) {
        EXPECT_NE(bytes.find(text), std::string::npos) << text << " of " << name << " was deleted";
      }
    }
  }

  void expect_all_readable() {
    for (const auto& [name, records] : acknowledged_) {
      const std::string all = client_.text(name);
      for (const auto& [end, text] : records) {
        EXPECT_NE(all.find(text), std::string::npos) << name << " lacks " << text << ": " << all;
      }
    }
  }

  const bool prints_ = setting("SIM_PRINT", 0) > 0;
  SimWorld world_;
  core::Random chance_;
  SimLogStore log_;
  SimStore store_{world_};
  SimLeaseStore lease_{world_};
  SimTimers timers_{world_};
  std::string refusal_;
  bool was_up_ = false;  // A node has started since the rollback.
  Cluster cluster_;
  RollingUpgrade upgrade_;
  StreamClient client_{world_, timers_, cluster_};
  std::vector<std::string> names_;
  std::uint64_t serial_ = 0;
  std::map<std::string, std::map<core::Offset, std::string>> acknowledged_;  // By end offset.
};

TEST(RollbackSimTest, ALogThatLosesItsLastEntriesCostsNoRecordAndNoOffset) {
  Reached outcomes;
  const auto run_one = [](std::uint64_t seed, Reached& counts) {
    counts[RollbackRun(seed).run(counts)] += 1;
  };
  const std::uint64_t count = run_seeds(chosen_seeds(kSeeds), outcomes, run_one);
  if (count < kEnoughToReachAll) return;
  EXPECT_GT(outcomes["upgrade"], 0u);
  for (const char* outcome : {"went on", "refused with a marker", "refused without a marker"}) {
    EXPECT_GT(outcomes[outcome], 0u) << "no run ended like this: " << outcome;
  }
}

}  // namespace rollback_sim_test
}  // namespace
}  // namespace sim
