#include <algorithm>
#include <set>

#include "streams/engine/storage/damage_watch.h"
#include "streams/model/plan/time_plan.h"
#include "streams/model/state/check_view.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/sim/damage/object_faults.h"
#include "tests/streams/sim/stream_cluster_world.h"
#include "tests/streams/support/keyed_batch.h"

// Random histories of a cluster whose data objects are lost, corrupted, repaired and abandoned.

namespace sim {
namespace {
namespace damage_sim_test {

using Offsets = std::set<core::Offset>;

struct ExpectedStream {
  std::vector<std::string> values;  // Acknowledged, by offset.
  core::Offset start = 0;
  Offsets abandoned;  // As the command has printed them.
};

StreamNodeOptions damage_options(core::Random& random) {
  StreamNodeOptions options;
  options.heartbeat_interval = milliseconds(200);
  options.node_timeout = seconds(5);
  options.lease_ttl = seconds(2);
  options.engine.upload_interval = options.engine.sweep_interval = milliseconds(100);
  options.engine.orphan_interval = seconds(2);
  options.engine.compact_count = 3 + random.below(6);
  if (random.chance(70)) options.engine.block_cache_bytes = options.engine.log_cache_bytes = 1;
  return options;
}

class DamageRun {
 public:
  DamageRun(std::uint64_t seed, Reached& reached) : reached_(reached), world_(seed) {
    for (std::size_t i = 0; i < cluster_.size(); ++i) start(node(i));
    for (const char* name : {"a", "b", "c"}) create(name);
  }

  void run() {
    for (int i = 0; i < 60 && !testing::Test::HasFailure(); ++i) step();
    check_progress();
    check_reads();
    if (random_.chance(50)) faults_.repair_all();
    abandon(0);
    world_.run_for(seconds(3));
    EXPECT_EQ(check_reads(), 0U) << "reads fail although all damage was repaired or abandoned";
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      EXPECT_EQ(drivers::damaged_objects(node(i).engine()->context()).size(), 0U);
    }
    check_progress();
    EXPECT_EQ(stream::broken_invariant(*view()), "");
  }

 private:
  StreamNode& node(std::size_t index) { return cluster_.node(index).process(); }
  stream::ViewPtr view() { return node(0).proposer()->view(); }
  std::string any_stream() {
    return std::next(streams_.begin(), static_cast<int>(random_.below(streams_.size())))->first;
  }

  void start(StreamNode& process) {
    process.start();
    CHECK(world_.run_until([&process] { return process.is_up(); }, seconds(60)));
    world_.run_for(milliseconds(500));
  }
  void create(const std::string& name) {
    ASSERT_TRUE(client_.create(name));
    streams_.try_emplace(name);
  }

  void step() {
    switch (random_.below(16)) {
      case 0:
      case 1: damage(); break;
      case 2: faults_.repair_all(); break;
      case 3: abandon(random_.chance(50) ? 10 : 0); break;
      case 4: crash(); break;
      case 5: fork(any_stream()); break;
      case 6: trim(any_stream()); break;
      case 7: check_reads(); break;
      default:
        for (int i = 0; i < 3; ++i) append(any_stream(), random_.chance(has_large_ ? 10 : 0));
    }
    world_.run_for(milliseconds(20 + random_.below(200)));
  }

  void append(const std::string& name, bool is_large) {
    std::vector<std::string>& values = streams_.at(name).values;
    values.push_back(name + std::to_string(values.size()) +
                     std::string(is_large ? 600'000 : 0, '.'));
    const auto reply = client_.append(name, values.back());
    ASSERT_TRUE(reply) << reply.error().context;
    EXPECT_EQ(reply->next_offset, values.size());
  }

  void fork(const std::string& source) {
    stream::CreateRequest request;
    request.name = "fork" + std::to_string(streams_.size());
    request.fork.emplace().source = source;
    ASSERT_TRUE(world_.run(kClient, cluster_.create(request)));
    streams_.emplace(request.name, streams_.at(source));
  }

  void trim(const std::string& name) {
    ExpectedStream& expected = streams_.at(name);
    expected.start += random_.below(expected.values.size() - expected.start + 1);
    ASSERT_TRUE(world_.run(kClient, cluster_.trim(name, expected.start)));
  }

  void crash() {
    StreamNode& process = cluster_.any().process();
    process.crash();
    start(process);
  }

  void damage() {
    const auto live = stream::live_extents(*view());
    if (live.empty()) return;
    const auto chosen = std::next(live.begin(), static_cast<int>(random_.below(live.size())));
    const std::string name = object_name_in(*view(), chosen->first);
    if (faults_.has_damaged(name)) return;
    if (random_.chance(40)) return faults_.lose(name);
    faults_.corrupt(name, random_.below(store_.find(name)->size()));
  }

  bool is_in_damaged_object(const std::string& name, core::Offset offset) {
    const auto run = stream::stored_run_at(*view(), *view()->names.find(name), offset);
    return run && faults_.has_damaged(object_name_in(*view(), run->extent.object));
  }

  void abandon(std::uint64_t percent_of_failing_reads) {
    std::vector<stream::LostRange> ranges;
    store_.faults().unreadable = percent_of_failing_reads;
    const auto done = abandon_objects_at(world_, cluster_.any().process(), true, ranges);
    store_.faults().unreadable = 0;
    EXPECT_TRUE(done || percent_of_failing_reads > 0) << done.error().context;
    reached_["outage"] += done ? 0 : 1;
    world_.run_for(milliseconds(500));
    for (const stream::LostRange& range : ranges) {
      reached_["loss in a fork"] += range.stream.starts_with("fork") ? 1 : 0;
      for (core::Offset offset = range.base; offset < range.end; ++offset) {
        EXPECT_TRUE(is_in_damaged_object(range.stream, offset)) << describe(range);
        streams_.at(range.stream).abandoned.insert(offset);
      }
    }
  }

  /// Each acknowledged record is returned, or was printed as abandoned and is refused as lost, or
  /// is in a damaged object and fails as corrupt. Returns the number of the last kind.
  std::size_t check_reads() {
    std::size_t failures = 0;
    for (const auto& [name, expected] : streams_) {
      stream::ReadRequest request{name, stream::ReadStart::offset, expected.start, 1U << 20};
      while (request.offset < expected.values.size() && !testing::Test::HasFailure()) {
        SCOPED_TRACE(name + " at " + std::to_string(request.offset));
        const bool is_damaged = is_in_damaged_object(name, request.offset);
        const auto reply = world_.run(kClient, cluster_.read(request));
        if (reply) check_reply(expected, *reply);
        EXPECT_TRUE(reply || (is_damaged && reply.error().code == core::Errc::corrupt))
            << reply.error().context;
        failures += reply ? 0 : 1;
        request.offset = reply ? reply->next : request.offset + 1;
      }
    }
    reached_["failed read"] += failures;
    return failures;
  }

  void check_reply(const ExpectedStream& expected, const stream::ReadReply& reply) {
    const bool is_lost = reply.status == stream::ReadStatus::lost;
    ASSERT_GT(reply.next, reply.start);
    for (core::Offset offset = reply.start; offset < reply.next; ++offset) {
      EXPECT_EQ(expected.abandoned.contains(offset), is_lost) << offset;
    }
    reached_["gap"] += is_lost ? 1 : 0;
    core::Offset next = reply.start;
    for (const stream::BatchSlice& slice : reply.slices) {
      for (const auto& one : tests::committed_records(tests::split_batches(slice.batches.view()))) {
        if (one.offset < slice.first || one.offset >= slice.end) continue;
        EXPECT_TRUE(one.offset == next && one.value == expected.values.at(next)) << one.offset;
        next += 1;
      }
    }
    EXPECT_EQ(next, is_lost ? reply.start : reply.next);
  }

  /// The uploads of a new stream are merged. They are too few for a defragmentation.
  void check_progress() {
    const std::string name = "new" + std::to_string(streams_.size());
    create(name);
    for (int i = 0; i < 24; ++i) {
      append(name, false);
      world_.run_for(milliseconds(200));
    }
    world_.run_for(seconds(3));
    EXPECT_EQ(view()->find(name)->end, 24U);
    EXPECT_LE(view()->find(name)->extents.size(), node(0).options().engine.compact_count);
  }

  Reached& reached_;
  SimWorld world_;
  core::Random& random_ = world_.random();
  const bool has_large_ = random_.chance(20);  // Extents of several blocks.
  SimLogStore log_;
  SimStore store_{world_};
  SimLeaseStore lease_{world_};
  SimTimers timers_{world_};
  Cluster cluster_{ClusterWorld{world_, log_, store_, lease_, make_chains}, 1 + random_.below(3),
                   damage_options(random_)};
  StreamClient client_{world_, timers_, cluster_};
  ObjectFaults faults_{world_, store_};
  std::map<std::string, ExpectedStream> streams_;
};

TEST(DamageSimTest, ARecordIsReadableOrReportedAndOtherStreamsMakeProgress) {
  constexpr std::uint64_t kSeeds = 30;
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) { DamageRun(seed, counts).run(); };
  const std::uint64_t count = run_seeds(chosen_seeds(kSeeds), reached, run_one);
  if (count < kSeeds) return;
  for (const char* what : {"outage", "loss in a fork", "failed read", "gap"}) {
    EXPECT_GT(reached[what], 0U) << what;
  }
}

}  // namespace damage_sim_test
}  // namespace
}  // namespace sim
