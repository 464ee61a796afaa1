#include <algorithm>

#include "streams/engine/log/archive_store.h"
#include "streams/model/features.h"
#include "streams/ports/generation.h"
#include "tests/streams/sim/stream_cluster_world.h"

namespace sim {
namespace {
namespace log_archive_test {

class LogArchiveTest : public StreamClusterWorld {
 protected:
  std::vector<std::string> names(const std::string& part) const {
    std::vector<std::string> found = store.names();
    std::erase_if(found, [&](const auto& name) { return name.find(part) == std::string::npos; });
    return found;
  }

  /// The bytes of all objects whose name has `part`.
  std::string contents(const std::string& part) const {
    std::string all;
    for (const std::string& name : names(part))
      all += store.find(name).value_or(core::Bytes()).view();
    return all;
  }
  bool is_stored(const std::string& part, const std::string& text) const {
    return contents(part).find(text) != std::string::npos;
  }

  LinkFaults& objects_link() { return cluster.find(kFirst)->objects().faults(); }
  LinkFaults& wal_link() { return cluster.find(kFirst)->wal_objects().faults(); }

  void write(const std::string& name) {
    ASSERT_TRUE(client(kFirst).create(name));
    ASSERT_TRUE(client(kFirst).append(name, "first-record"));
  }

  void start_generation() {
    const auto name = ports::generation_marker_name(view(kFirst).nodes.cluster.identity, 1);
    ASSERT_TRUE(world.run(kClient, store.put_if_absent(name, {core::Bytes(std::string("1"))})));
  }
};

TEST_F(LogArchiveTest, ACreationIsAcknowledgedOnceTheWalHasIt) {
  start(kFirst);
  objects_link().is_hung = true;
  ASSERT_TRUE(client(kFirst).create("/carried"));
  EXPECT_TRUE(is_stored("wal/", "/carried"));
  EXPECT_FALSE(is_stored("log/", "/carried"));
}

TEST_F(LogArchiveTest, ACreationIsAcknowledgedOnceTheArchiveHasIt) {
  start(kFirst);
  wal_link().is_hung = true;
  ASSERT_TRUE(client(kFirst).create("/archived"));
  EXPECT_TRUE(is_stored("log/", "/archived"));
}

TEST_F(LogArchiveTest, WithoutTheStoresADeletionSucceedsAndACreationDoesNot) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/old"));
  store.faults().is_down = true;
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto created = client(kFirst).create("/new");
    ASSERT_FALSE(created);
    EXPECT_EQ(created.error().code, core::Errc::unknown);
  }
  EXPECT_EQ(world.run(kClient, node(kFirst).remove("/old")).value(), drivers::DeleteStatus::done);
  store.faults().is_down = false;
  EXPECT_EQ(client(kFirst).create("/new").value().status, stream::CreateStatus::existed);
}

TEST_F(LogArchiveTest, NothingIsDeletedOrTruncatedWhileTheArchiveIsUnreachable) {
  node(kFirst).options().proposer.snapshot_entries = 5;
  node(kFirst).options().proposer.kept_entries = 0;
  start(kFirst);
  objects_link().out_of_reach = "log/";
  write("/a");
  world.run_for(seconds(2));
  const std::vector<std::string> objects = names("data/");
  ASSERT_EQ(objects.size(), 1U);
  ASSERT_TRUE(world.run(kClient, node(kFirst).remove("/a")));
  world.run_for(seconds(5));
  ASSERT_TRUE(client(kFirst).create("/b"));
  world.run_for(seconds(5));
  EXPECT_EQ(names("data/"), objects);
  EXPECT_TRUE(is_stored("wal/", "first-record"));
  SimLog reader(world, log, world.executor(kClient));
  const core::Index archived = node(kFirst).node()->archive().tail().archived();
  EXPECT_TRUE(world.run(kClient, reader.read(archived, 1)));

  objects_link().out_of_reach.clear();
  world.run_for(seconds(10));
  EXPECT_TRUE(names("data/").empty());
  EXPECT_FALSE(world.run(kClient, reader.read(archived, 1)));
}

TEST_F(LogArchiveTest, ADeletionFreesAFullStore) {
  start(kFirst);
  write("/a");
  world.run_for(seconds(3));
  ASSERT_EQ(names("/reserve").size(), 1U);
  store.faults().is_full = true;
  ASSERT_TRUE(world.run(kClient, node(kFirst).remove("/a")));
  world.run_for(seconds(5));
  EXPECT_TRUE(names("data/").empty());
  EXPECT_TRUE(names("/reserve").empty());
}

TEST_F(LogArchiveTest, AnUnarchivedMergeKeepsOnlyItsSourcesInAFullStore) {
  node(kFirst).options().engine.compact_count = 1'000;
  start(kFirst);
  write("/deleted");
  world.run_for(seconds(3));
  const std::vector<std::string> deleted = names("data/");
  ASSERT_EQ(deleted.size(), 1U);
  ASSERT_TRUE(client(kFirst).create("/large"));
  ASSERT_TRUE(client(kFirst).create("/kept"));
  ASSERT_TRUE(client(kFirst).append("/kept", "kept-record"));
  ASSERT_TRUE(client(kFirst).append("/large", std::string(100'000, 'x')));
  world.run_for(seconds(3));
  ASSERT_EQ(names("data/").size(), 2U);

  // The merge that moves /kept out of the shared object takes the last free space.
  objects_link().out_of_reach = "log/";
  ASSERT_TRUE(world.run(kClient, node(kFirst).remove("/large")));
  ASSERT_TRUE(world.run_until([&] { return node(kFirst).node()->archive().tail().has_merge(); }));
  store.faults().is_full = true;
  objects_link().out_of_reach.clear();
  std::vector<std::string> expected = names("data/");
  ASSERT_EQ(expected.size(), 3U);
  std::erase(expected, deleted.front());

  ASSERT_TRUE(world.run(kClient, node(kFirst).remove("/deleted")));
  world.run_for(seconds(30));
  EXPECT_EQ(names("data/"), expected);

  store.faults().is_full = false;
  world.run_for(seconds(70));
  EXPECT_EQ(names("data/").size(), 1U);
  EXPECT_EQ(names("reserve").size(), 2U);
}

TEST_F(LogArchiveTest, AnIdleClusterWritesNothing) {
  for (const core::NodeId id : {kFirst, kSecond, kThird}) start(id);
  world.run_for(seconds(10));
  const std::uint64_t puts = store.counters().puts;
  world.run_for(seconds(60));
  EXPECT_EQ(store.counters().puts, puts);
}

TEST_F(LogArchiveTest, ALostOrCorruptObjectIsReplacedByOneSnapshot) {
  start(kFirst);
  const auto expect_repair = [this](const std::string& name) {
    const core::Index needed = view(kFirst).archive.upto;
    world.run_for(seconds(70));
    const core::Index snapshot = view(kFirst).archive.snapshot;
    EXPECT_GT(snapshot, needed) << name;
    EXPECT_FALSE(store.find(name)) << name;
    world.run_for(seconds(130));
    EXPECT_EQ(view(kFirst).archive.snapshot, snapshot) << name;
  };
  const auto lose = [&](const std::string& name) {
    store.erase(name);
    expect_repair(name);
  };
  write("/a");
  world.run_for(seconds(130));
  ASSERT_TRUE(names("/snapshot").empty());
  lose(names("/entries").front());
  lose(names("/snapshot").back());
  write("/b");
  world.run_for(seconds(3));
  lose(names("/entries").back());
  write("/c");
  world.run_for(seconds(3));
  const std::string unread = names("/entries").back();
  store.flip(unread, 20);
  expect_repair(unread);
}

TEST_F(LogArchiveTest, TheArchiveStaysBounded) {
  node(kFirst).options().archive.snapshot_segments = 3;
  start(kFirst);
  for (int i = 0; i < 40; ++i) {
    write("/s" + std::to_string(i));
    world.run_for(seconds(1));
  }
  world.run_for(seconds(3));
  EXPECT_EQ(names("/snapshot-").size(), 2U);
  EXPECT_LT(names("/entries-").size(), 30U);
}

TEST_F(LogArchiveTest, AnUpgradedClusterArchivesNothingUntilItIsFinalized) {
  node(kFirst).options().newest_format = stream::feature::kLogArchive.level - 1;
  start(kFirst);
  node(kFirst).stop();
  ASSERT_TRUE(world.run_until([&] { return node(kFirst).state() == StreamNode::State::down; }));
  node(kFirst).options().newest_format = stream::feature::kLogArchive.level;
  start(kFirst);
  write("/before");
  world.run_for(seconds(3));
  EXPECT_TRUE(names("log/").empty());
  EXPECT_FALSE(is_stored("wal/", "/before"));

  const stream::Command finalize = cluster::SetFormatLevel{
      .by = node(kFirst).life(), .level = stream::feature::kLogArchive.level};
  ASSERT_TRUE(world.run(kFirst, node(kFirst).proposer()->propose(finalize)));
  EXPECT_FALSE(view(kFirst).archive.has_base());
  world.run_for(seconds(3));
  EXPECT_TRUE(view(kFirst).archive.has_base());
  EXPECT_TRUE(is_stored("/snapshot-", "/before"));
}

TEST_F(LogArchiveTest, ANodeOfAnEarlierGenerationExitsInsteadOfDeleting) {
  start(kFirst);
  node(kFirst).restart_pause = seconds(900);
  write("/a");
  world.run_for(seconds(2));
  start_generation();
  (void)world.run(kClient, node(kFirst).remove("/a"));
  world.run_for(seconds(5));
  EXPECT_NE(node(kFirst).last_error().find("started a newer one"), std::string::npos);
  EXPECT_EQ(names("data/").size(), 1U);
}

TEST_F(LogArchiveTest, ANodeOfAnEarlierGenerationOpensNoWalEvenWithoutTheObjectStore) {
  start(kFirst);
  start_generation();
  node(kFirst).crash();
  objects_link().is_cut = true;
  node(kFirst).restart_pause = seconds(900);
  node(kFirst).start();
  world.run_for(seconds(60));
  EXPECT_FALSE(node(kFirst).is_up());
  EXPECT_NE(node(kFirst).last_error().find("started a newer one"), std::string::npos);
}

TEST_F(LogArchiveTest, ANodeExitsIfAnotherHistoryContinuesTheArchive) {
  start(kFirst);
  node(kFirst).restart_pause = seconds(900);
  world.run_for(seconds(3));
  const stream::LogSegment other{
      drivers::log_identity(view(kFirst)), view(kFirst).archive.upto, 0, {"another entry"}};
  ASSERT_TRUE(world.run(kClient, drivers::write_segment(store, other)));
  (void)client(kFirst).create("/a");
  world.run_for(seconds(3));
  EXPECT_NE(node(kFirst).last_error().find("log archive object"), std::string::npos);
}

}  // namespace log_archive_test
}  // namespace
}  // namespace sim
