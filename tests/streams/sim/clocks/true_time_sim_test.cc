// In the simulation's true time, nothing is deleted before its age, and all is deleted eventually.
// The faults are downtimes of days, suspends, and one node with a wrong date.

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <deque>
#include <map>

#include "tests/base/support/seeds.h"
#include "tests/streams/sim/stream_cluster_world.h"

namespace sim::true_time_sim_test {
namespace {

using std::chrono::minutes;

constexpr core::WallMs kMinute = 60'000;
constexpr core::WallMs kOneDay = 24 * 60 * kMinute;
/// Of records, streams and producers. It exceeds the hour for which a jump is doubted.
constexpr core::WallMs kAge = 80 * kMinute;

class TrueTimeRun {
 public:
  TrueTimeRun(std::uint64_t seed, Reached& reached)
      : world_(seed),
        chance_(seed),
        reached_(reached),
        cluster_({world_, log_, store_, lease_, make_chains}, seed % 2 == 0 ? 3 : 1, options()) {}

  void run() {
    start_all();
    for (std::size_t i = 0; i < cluster_.size(); ++i) create_log();
    for (int faults = 0; faults < 3 && !testing::Test::HasFailure(); ++faults) {
      work(minutes(1 + chance_.below(20)));
      inject_fault();
    }
    work(minutes(10));
    for (core::WallMs left = 60 * kMinute + 3 * kAge; left > 0 && !is_empty(); left -= kMinute) {
      if (testing::Test::HasFailure()) return;
      check_nothing_is_early();
      world_.run_for(minutes(1));
    }
    check_nothing_is_early();
    EXPECT_TRUE(is_empty()) << trace_;
  }

 private:
  struct Append {
    core::Offset offset = 0;
    core::WallMs at_ms = 0;
  };

  static StreamNodeOptions options() {
    StreamNodeOptions options;
    options.heartbeat_interval = seconds(4);
    options.node_timeout = options.lease_ttl = seconds(20);
    options.engine.sweep_interval = seconds(4);
    options.engine.producer_expiry = milliseconds(kAge);
    return options;
  }

  void note(const std::string& fault) {
    reached_[fault.substr(0, fault.find(':'))] += 1;
    trace_ += fmt::format("\n{}: {}", truth_.wall_now(), fault);
  }

  void start_all() {
    for (std::size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).process().start();
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      ASSERT_TRUE(world_.run_until([&] { return cluster_.node(i).process().is_up(); }, minutes(5)));
    }
    world_.run_for(seconds(30));
  }

  /// Time passes that no monotonic clock counts.
  void skip(core::WallMs ms) {
    truth_.set_wall(truth_.wall_now() + ms);
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      SimTimers& clock = cluster_.node(i).timers();
      clock.set_wall(clock.wall_now() + ms);
    }
  }

  void inject_fault() {
    const std::uint64_t kind = chance_.below(3);
    if (kind == 0) {
      note("downtime");
      for (std::size_t i = 0; i < cluster_.size(); ++i) cluster_.node(i).process().crash();
      skip(static_cast<core::WallMs>(1 + chance_.below(4)) * kOneDay);
      start_all();
    } else if (kind == 1) {
      note("suspend");
      skip(static_cast<core::WallMs>(10 + chance_.below(3'000)) * kMinute);
    } else {
      run_with_wrong_date();
    }
    if (!chance_.chance(30)) return;
    note("believe-clock");
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      if (auto* engine = cluster_.node(i).process().engine()) engine->accept_clock();
    }
  }

  /// A single node accepts a date that stays wrong for an hour.
  void run_with_wrong_date() {
    const core::WallMs size = chance_.chance(50) ? 400 * kOneDay : 150 * kMinute;
    const core::WallMs error = chance_.chance(50) ? size : -size;
    const std::size_t index = chance_.below(cluster_.size());
    const bool restarts = chance_.chance(50);
    note(fmt::format("wrong date: node {} by {} ms, restart {}", index + 1, error, restarts));
    ClusterNode& node = cluster_.node(index);
    node.timers().set_wall(truth_.wall_now() + error);
    if (restarts) {
      node.process().crash();
      node.process().start();
    }
    work(minutes(5 + chance_.below(cluster_.size() == 1 ? 40 : 120)));
    note("right date");
    node.timers().set_wall(truth_.wall_now());
  }

  void create_log() {
    stream::CreateRequest request;
    request.name = fmt::format("log{}", logs_.size());
    request.config.content_type = "text/plain";
    request.retention.max_age_ms = kAge;
    ASSERT_TRUE(world_.run(kClient, cluster_.create(request)));
    logs_[request.name];
  }

  void work(minutes duration) {
    for (minutes done(0); done < duration && !testing::Test::HasFailure(); done += minutes(2)) {
      const core::WallMs now_ms = truth_.wall_now();
      for (auto& [name, appends] : logs_) append(name, appends);
      const std::string name = fmt::format("ttl{}", next_name_++);
      if (client_.create(name, kAge / 1'000)) last_uses_[name] = now_ms;
      const std::string earlier = fmt::format("ttl{}", chance_.below(next_name_));
      const auto read = client_.read(earlier);
      if (read && read->status == stream::ReadStatus::ok) last_uses_[earlier] = now_ms;
      world_.run_for(minutes(2));
      check_nothing_is_early();
    }
  }

  /// Each record has its own producer, and the oldest one that must be known retries.
  void append(const std::string& name, std::deque<Append>& appends) {
    const auto send = [&](core::WallMs at_ms) {
      return client_.append(
          client_.request(name, "x", stream::ProducerClaim{std::to_string(at_ms), 0, 0}));
    };
    const core::WallMs now_ms = truth_.wall_now();
    if (const auto reply = send(now_ms)) appends.push_back({reply->next_offset - 1, now_ms});
    while (!appends.empty() && !is_young(appends.front().at_ms)) appends.pop_front();
    if (appends.empty()) return;
    const auto retry = send(appends.front().at_ms);
    if (retry && is_young(appends.front().at_ms)) {
      EXPECT_EQ(retry->status, stream::AppendStatus::duplicate) << name << trace_;
    }
  }

  bool is_young(core::WallMs at_ms) const { return truth_.wall_now() - at_ms < kAge; }

  stream::ViewPtr newest_view() {
    stream::ViewPtr newest;
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      if (!cluster_.node(i).process().is_up()) continue;
      const stream::ViewPtr view = cluster_.node(i).process().proposer()->view();
      if (!newest || view->applied > newest->applied) newest = view;
    }
    return newest;
  }

  void check_nothing_is_early() {
    const stream::ViewPtr view = newest_view();
    if (!view) return;
    for (const auto& [name, appends] : logs_) {
      const auto young =
          std::ranges::find_if(appends, [&](auto one) { return is_young(one.at_ms); });
      if (young == appends.end()) continue;
      ASSERT_LE(view->find(name)->start, young->offset)
          << name << " at " << truth_.wall_now() << trace_;
    }
    for (const auto& [name, used_ms] : last_uses_) {
      if (is_young(used_ms)) {
        ASSERT_NE(view->find(name), nullptr) << name << " at " << truth_.wall_now() << trace_;
      }
    }
  }

  bool is_empty() {
    const stream::ViewPtr view = newest_view();
    if (!view || view->streams.size() > logs_.size()) return false;
    return std::ranges::all_of(logs_, [&view](const auto& log) {
      return view->find(log.first)->start == view->find(log.first)->end;
    });
  }

  SimWorld world_;
  core::Random chance_;
  Reached& reached_;
  SimLogStore log_;
  SimStore store_{world_};
  SimLeaseStore lease_{world_};
  SimTimers truth_{world_};
  Cluster cluster_;
  StreamClient client_{world_, truth_, cluster_};
  std::map<std::string, std::deque<Append>> logs_;
  std::map<std::string, core::WallMs> last_uses_;
  std::uint64_t next_name_ = 0;
  std::string trace_;
};

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kTrueTimeSeeds = 10;
#else
constexpr std::uint64_t kTrueTimeSeeds = 200;
#endif

TEST(TrueTimeSimTest, NothingIsDeletedBeforeItsAgeAndAllIsDeletedEventually) {
  Reached reached;
  const std::uint64_t seeds =
      run_seeds(chosen_seeds(kTrueTimeSeeds, 10), reached,
                [](auto seed, Reached& its) { TrueTimeRun(seed, its).run(); });
  if (seeds < 20) return;
  for (const char* fault : {"downtime", "suspend", "wrong date", "believe-clock"}) {
    EXPECT_GT(reached[fault], 0U) << fault;
  }
}

}  // namespace
}  // namespace sim::true_time_sim_test
