#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "base/log/entry.h"
#include "sim/base/log.h"
#include "sim/base/timers.h"
#include "sim/streams/store.h"
#include "streams/model/object/builder.h"
#include "streams/model/object/whole_object.h"
#include "streams/model/producer/producer_table.h"
#include "streams/model/state/apply.h"
#include "streams/model/state/snapshot.h"
#include "streams/node/repository/backup_pruner.h"
#include "streams/node/repository/backup_restorer.h"
#include "streams/node/repository/backup_verifier.h"
#include "streams/node/repository/backup_writer.h"
#include "tests/streams/support/founding.h"

namespace drivers {
namespace {
namespace repository_test {

using core::Errc;
using ports::Task;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr core::NodeId kMain{1};
constexpr core::NodeId kOther{2};
constexpr core::Life kLife{kMain, core::Epoch{1}};

template <class T>
Task<void> keep_result(Task<T> task, std::optional<T>& result) {
  result = co_await std::move(task);
}

/// A source cluster, a repository and a destination.
struct Site {
  explicit Site(std::uint64_t seed = 1) : world(seed) {
    CHECK(world.run(kMain, repository.create()));
  }
  ~Site() {
    world.kill(kMain);
    world.kill(kOther);
  }

  /// The state of a cluster whose streams have one data object each. Equal `numbers` are equal
  /// objects.
  stream::View source_with(const std::vector<std::uint64_t>& numbers) {
    stream::View view;
    const auto apply = [&view](const stream::Command& command) {
      const cmdlog::Outcome outcome = stream::apply(view, command);
      CHECK(outcome.holds());
      return outcome.value;
    };
    apply(tests::founding());
    apply(cluster::RegisterNode{.node = kMain, .address = "http://source"});
    apply(tests::open_wal(kLife));
    apply(stream::ReserveObjects{kLife, 100});
    for (const std::uint64_t number : numbers) {
      const std::string name = "stream-" + std::to_string(number);
      view.next_stream = core::StreamId{number};
      const core::StreamId id{apply(stream::CreateStream{kLife, name, {"text/plain"}})};
      const core::Epoch epoch{apply(stream::OpenStream{kLife, id, 0})};
      const std::vector<std::string_view> values(3, name);
      const stream::DataObject object{tests::kTestCluster, kLife, core::ObjectId{number}};
      stream::ObjectBuilder builder(object);
      CHECK(builder.add(id, epoch, {core::Bytes(stream::frame_batch(values, 5).bytes)}, {}));
      const stream::BuiltObject built = builder.finish();
      std::string& bytes = objects[object.id];
      bytes.clear();
      for (const core::Bytes& part : built.parts) bytes += part.view();
      apply(stream::CommitObject{
          kLife, object.id, built.size, {{id, epoch, built.extents[0].second}}});
    }
    view.applied = core::Index{++backups};
    return view;
  }

  Task<core::Result<std::string>> read(core::ObjectId id, std::uint64_t at, std::uint64_t length) {
    co_await world.pass(read_delay);
    co_return objects.at(id).substr(at, length);
  }

  Task<core::Result<WrittenBackup>> backup(const std::vector<std::uint64_t>& numbers) {
    stream::SnapshotWriter writer(std::make_shared<stream::View>(source_with(numbers)));
    CHECK(writer.step(1000));
    const auto reader = [this](core::ObjectId id, std::uint64_t at, std::uint64_t length) {
      return read(id, at, length);
    };
    return write_backup(repository, transfer,
                        {timers.wall_now() + static_cast<core::WallMs>(backups),
                         std::move(writer).finish(), reader, world.random().next()});
  }

  Task<core::Result<PruneResult>> prune(bool is_dry_run = false) {
    return prune_backups(
        repository,
        {{1, 0}, is_dry_run, core::PlausibleTime::exact(timers.wall_now()), world.random().next()});
  }

  Task<core::Result<RestoreResult>> restore(core::NodeId node, const std::string& id = "") {
    logs.push_back(std::make_unique<sim::SimLog>(world, log_store, world.executor(node)));
    const std::uint64_t fresh = world.random().next() | 1;
    return restore_backup({repository, transfer, *logs.back(), destination, timers},
                          world.run(kMain, load_backup(repository, id, timers.wall_now())).value(),
                          {"copy", {kMain}, {fresh, 1}, {fresh, 2}});
  }

  template <class T>
  T must(Task<core::Result<T>> task) {
    auto result = world.run(kMain, std::move(task));
    EXPECT_TRUE(result) << result.error().context;
    return result.value();
  }

  /// Kills the task after `delay`, unless it has ended by then. Returns whether it has.
  template <class T>
  bool kill_after(core::Time delay, Task<T> task) {
    std::optional<T> result;
    world.spawn(kOther, keep_result(std::move(task), result));
    world.run_for(delay);
    world.kill(kOther);
    world.run_until_idle();
    return result.has_value();
  }

  BackupVerification verify() { return must(verify_backups(repository, transfer, "")); }

  sim::SimWorld world;
  sim::SimTimers timers{world};
  sim::SimStore store{world};
  sim::SimStore destination{world};
  sim::SimLogStore log_store;
  std::vector<std::unique_ptr<sim::SimLog>> logs;
  BackupRepository repository{store};
  ObjectTransfer transfer{timers, {}};
  std::map<core::ObjectId, std::string> objects;
  std::uint64_t backups = 0;
  core::Time read_delay{100};
};

std::vector<std::string> names_in(const sim::SimStore& store, std::string_view prefix) {
  std::vector<std::string> names = store.names();
  std::erase_if(names, [prefix](const std::string& name) { return !name.starts_with(prefix); });
  return names;
}

/// The destination holds one cluster with `count` valid objects, a marker and an archived snapshot.
void expect_restored(const Site& site, std::size_t count) {
  ASSERT_TRUE(site.log_store.snapshot());
  const stream::View view = stream::decode_snapshot(site.log_store.snapshot()->parts).value();
  const core::ClusterIdentity cluster = view.nodes.cluster.identity;
  EXPECT_NE(cluster, tests::kTestCluster);
  EXPECT_EQ(view.objects.size(), count);
  EXPECT_EQ(site.destination.names().size(), count + 2);
  EXPECT_EQ(names_in(site.destination, "log/" + core::text_of(cluster)).size(), 1u);
  for (const auto& [id, row] : view.objects) {
    const stream::DataObject object{cluster, row.life, id};
    EXPECT_TRUE(check_whole_object(object, site.destination.find(name_of(object)).value()));
  }
}

TEST(BackupRepositoryTest, ABackupCopiesOnlyNewObjects) {
  Site site;
  EXPECT_EQ(site.must(site.backup({1, 2})).copied_objects, 2u);
  EXPECT_EQ(site.must(site.backup({1, 2, 3})).copied_objects, 1u);
  EXPECT_EQ(site.verify().intact.size(), 2u);
  EXPECT_THAT(names_in(site.store, "pending/"), IsEmpty());
}

TEST(BackupRepositoryTest, ACorruptSourceObjectNeverBecomesASharedCopy) {
  Site site;
  (void)site.source_with({1});
  for (std::size_t at = 0; at < site.objects.begin()->second.size(); ++at) {
    auto backup = site.backup({1});
    site.objects.begin()->second[at] ^= 1;
    // Readers do not need the header.
    EXPECT_EQ(site.must(std::move(backup)).summary.is_partial, at >= stream::kObjectHeaderSize)
        << at;
  }
  EXPECT_THAT(names_in(site.store, "objects/"), IsEmpty());
  EXPECT_EQ(site.verify().intact.size(), stream::kObjectHeaderSize);
  site.store.flip(names_in(site.store, "salvaged/").front(), 70);
  EXPECT_EQ(site.verify().damaged.size(), 1u);
  site.must(site.backup({1}));
  site.must(site.prune());
  EXPECT_EQ(site.store.names().size(), 4u) << "a marker, a manifest, a snapshot and an object";
}

TEST(BackupRepositoryTest, AKilledBackupResumesAndAPruneRemovesItsLeftovers) {
  bool has_ended = false;
  for (core::Time delay{0}; !has_ended; delay += core::Time(500)) {
    Site site;
    has_ended = site.kill_after(delay, site.backup({1, 2, 3, 4, 5, 6}));
    EXPECT_THAT(site.verify().problems, IsEmpty());
    const std::size_t copied = names_in(site.store, "objects/").size();
    EXPECT_EQ(site.must(site.backup({1, 2, 3, 4, 5, 6})).copied_objects, 6 - copied);
    site.must(site.prune());
    EXPECT_EQ(site.verify().intact.size(), 1u);
    EXPECT_EQ(names_in(site.store, "snapshots/").size(), 1u);
    EXPECT_THAT(names_in(site.store, "pending/"), IsEmpty());
  }
}

TEST(BackupRepositoryTest, VerifyNamesEachCorruptOrMissingObject) {
  for (const char* prefix : {"objects/", "snapshots/", "backups/"}) {
    Site site;
    const std::string id = site.must(site.backup({1})).summary.id;
    const std::string name = names_in(site.store, prefix).front();
    site.store.flip(name, 70);
    const BackupVerification result = site.verify();
    ASSERT_EQ(result.problems.size(), 1u);
    EXPECT_EQ(result.problems[0].object, name);
    EXPECT_THAT(result.damaged, testing::ElementsAre(id));
    if (name.starts_with("backups/")) continue;
    site.store.erase(name);
    EXPECT_THAT(site.verify().problems.at(0).reason, HasSubstr("is missing"));
  }
}

TEST(BackupRepositoryTest, ANewCopyRepairsOlderBackups) {
  Site site;
  site.must(site.backup({1}));
  site.store.erase(names_in(site.store, "objects/").front());
  site.must(site.backup({1}));
  EXPECT_EQ(site.verify().intact.size(), 2u);
}

TEST(BackupRepositoryTest, PruneDeletesNothingIfAManifestIsCorruptOrTheNewestBackupIsIncomplete) {
  Site site;
  site.must(site.backup({1}));
  const std::string id = site.must(site.backup({2})).summary.id;
  const auto expect_refusal = [&site] {
    const auto before = site.store.names();
    const auto pruned = site.world.run(kMain, site.prune());
    ASSERT_FALSE(pruned);
    EXPECT_EQ(pruned.error().code, Errc::corrupt);
    EXPECT_EQ(site.store.names(), before);
  };
  for (const std::string& newest :
       {"backups/" + id, "snapshots/" + id, names_in(site.store, "objects/").back()}) {
    site.store.flip(newest, 20);
    expect_refusal();
    site.store.flip(newest, 20);
  }
  site.store.erase(names_in(site.store, "objects/").back());
  expect_refusal();
}

TEST(BackupRepositoryTest, ADryRunReportsTheSameAndChangesNothing) {
  Site site;
  site.must(site.backup({1, 2}));
  site.must(site.backup({2, 3}));
  const auto before = site.store.names();
  const PruneResult forecast = site.must(site.prune(true));
  EXPECT_EQ(site.store.names(), before);
  const PruneResult done = site.must(site.prune());
  EXPECT_EQ(forecast.plan, done.plan);
  EXPECT_EQ(forecast.bytes, done.bytes);
  EXPECT_EQ(done.objects, 1u);
}

TEST(BackupRepositoryTest, APruneNeverBreaksAConcurrentBackupThatNeedsItsGarbage) {
  std::set<std::uint64_t> copy_counts;
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    Site site(seed);
    site.must(site.backup({1, 2}));
    site.must(site.backup({3}));
    std::optional<core::Result<PruneResult>> pruned;
    site.world.spawn(kOther, keep_result(site.prune(), pruned));
    site.world.run_for(core::Time(seed * 400));
    site.world.pause(kOther);
    site.read_delay = core::Time(site.world.random().below(20'000));
    const core::Time pause(site.world.random().below(40'000));
    site.world.at(site.world.now() + pause, [&site] { site.world.resume(kOther); });
    copy_counts.insert(site.must(site.backup({1, 2, 4})).copied_objects);
    site.world.run_until_idle();
    ASSERT_TRUE(pruned && *pruned) << seed;
    ASSERT_THAT(site.verify().damaged, IsEmpty()) << seed;
  }
  EXPECT_THAT(copy_counts, testing::IsSupersetOf({1u, 3u})) << "both orders must have occurred";
}

TEST(BackupRepositoryTest, AKilledPruneBreaksNothingAndTheNextOneFinishes) {
  bool has_ended = false;
  for (core::Time delay{0}; !has_ended; delay += core::Time(500)) {
    Site site;
    site.must(site.backup({1, 2}));
    site.must(site.backup({2, 3}));
    has_ended = site.kill_after(delay, site.prune());
    EXPECT_THAT(site.verify().problems, IsEmpty());
    site.must(site.prune());
    EXPECT_EQ(site.store.names().size(), 5u) << "a marker, a manifest, a snapshot and two objects";
  }
}

TEST(BackupRepositoryTest, ASlowBackupThatAPruneAbandonedCannotComplete) {
  Site site;
  std::optional<core::Result<WrittenBackup>> slow;
  site.read_delay = std::chrono::seconds(10);
  site.world.spawn(kOther, keep_result(site.backup({1}), slow));
  site.world.run_for(std::chrono::seconds(1));
  site.read_delay = {};
  site.must(site.backup({2}));
  EXPECT_EQ(site.must(site.prune()).plan.abandoned.size(), 1u);
  site.world.run_until_idle();
  ASSERT_TRUE(slow && !*slow);
  EXPECT_EQ(slow->error().code, Errc::conflict);
  EXPECT_EQ(site.verify().intact.size(), 1u);
}

TEST(BackupRepositoryTest, AKilledRestoreLeavesNoSecondCopyEvenIfAnotherBackupFollows) {
  for (const bool switches : {false, true}) {
    bool has_ended = false;
    for (core::Time delay{0}; !has_ended; delay += core::Time(500)) {
      Site site;
      const std::string older = site.must(site.backup({1, 2})).summary.id;
      site.must(site.backup({2, 3, 4, 5, 6, 7}));
      site.kill_after(delay, site.restore(kOther));
      has_ended = site.log_store.snapshot().has_value();
      const auto again = site.world.run(kMain, site.restore(kMain, switches ? older : ""));
      EXPECT_EQ(again.has_value(), !has_ended) << "a complete restore is never overwritten";
      expect_restored(site, switches && !has_ended ? 2 : 6);
    }
  }
}

TEST(BackupRepositoryTest, ARestoreRefusesALogWithEntriesAndChangesNothing) {
  Site site;
  site.must(site.backup({1}));
  const stream::Command founding = tests::founding();
  site.log_store.append({cmdlog::encode_entry(cmdlog::Service::stream, founding)});
  const auto restored = site.world.run(kMain, site.restore(kMain));
  ASSERT_FALSE(restored);
  EXPECT_THAT(restored.error().context, HasSubstr("already contains a cluster"));
  EXPECT_EQ(site.log_store.last(), core::Index{1});
  EXPECT_THAT(site.destination.names(), IsEmpty());
}

TEST(BackupRepositoryTest, TheRateLimitSpreadsTheReads) {
  Site site;
  ObjectTransfer slow(site.timers, {.bytes_per_s = 1000});
  for (int i = 0; i < 5; ++i) site.world.spawn(kMain, slow.pace(500));
  const core::Time began = site.world.now();
  site.world.run_until_idle();
  EXPECT_EQ(site.world.now() - began, std::chrono::seconds(2));
}

}  // namespace repository_test
}  // namespace
}  // namespace drivers
