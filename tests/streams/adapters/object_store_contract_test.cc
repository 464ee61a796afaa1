#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <thread>

#include "base/adapters/clock/asio_timers.h"
#include "sim/streams/store.h"
#include "streams/adapters/files/file_store.h"
#include "streams/adapters/postgres/postgres_store.h"
#include "streams/adapters/rados/rados_store.h"
#include "streams/adapters/s3/s3_store.h"
#include "streams/ports/object_store.h"
#include "tests/base/support/place.h"
#include "tests/base/support/scratch.h"
#include "tests/streams/support/ceph_server.h"
#include "tests/streams/support/postgres_server.h"
#include "tests/streams/support/s3_server.h"

namespace {
namespace object_store_contract_test {

using core::Errc;
using Info = ports::ObjectInfo;

/// A store, and where its callers run. The store goes first.
struct Twin {
  virtual ~Twin() = default;
  virtual tests::Place& place() = 0;
  virtual ports::ObjectStore& store() = 0;
};

struct SimTwin final : Twin {
  tests::Place& place() override { return here; }
  ports::ObjectStore& store() override { return objects; }
  tests::SimPlace here;
  sim::SimStore objects{here.world()};
};

struct FileTwin final : Twin {
  tests::Place& place() override { return here; }
  ports::ObjectStore& store() override { return *objects; }
  tests::Scratch scratch;
  tests::RealPlace here;
  std::unique_ptr<adapters::FileStore> objects =
      std::move(*adapters::FileStore::open(scratch.path("objects")));
};

/// With parts of 5 MiB, the least that a server takes: `ALargeObjectIsReadInParts` is sent so.
struct S3Twin final : Twin {
  tests::Place& place() override { return here; }
  ports::ObjectStore& store() override { return objects; }
  static adapters::s3::Options options() {
    adapters::s3::Options options;
    options.most_in_one = 1 << 20;
    options.part_bytes = 5 << 20;
    return options;
  }
  tests::S3Server server;
  tests::RealPlace here;
  adapters::AsioTimers timers;
  adapters::S3Store objects{server.make_bucket("contract"), tests::S3Server::settings(), timers,
                            core::Random(1), options()};
};

struct PostgresTwin final : Twin {
  tests::Place& place() override { return here; }
  ports::ObjectStore& store() override { return *objects; }
  tests::RealPlace here;
  std::unique_ptr<adapters::PostgresStore> objects = std::move(*adapters::PostgresStore::open(
      *adapters::parse_postgres_url(tests::PostgresServer::shared().fresh_url())));
};

struct RadosTwin final : Twin {
  tests::Place& place() override { return here; }
  ports::ObjectStore& store() override { return objects; }
  tests::RealPlace here;
  adapters::RadosStore objects{tests::CephServer::shared().empty_pool()};
};

/// Names below a prefix, in a bucket where others are too.
struct S3PrefixTwin final : Twin {
  tests::Place& place() override { return here; }
  ports::ObjectStore& store() override { return objects; }
  adapters::s3::Place below() {
    adapters::s3::Place found = server.make_bucket("shared");
    adapters::S3Store whole(found, tests::S3Server::settings(), timers, core::Random(2));
    CHECK(here.run(whole.put_if_absent("pre/fixed", {})));
    CHECK(here.run(whole.put_if_absent("z/other", {})));
    found.prefix = "pre/fix/";
    return found;
  }
  tests::S3Server server;
  tests::RealPlace here;
  adapters::AsioTimers timers;
  adapters::S3Store objects{below(), tests::S3Server::settings(), timers, core::Random(1)};
};

using MakeTwin = std::unique_ptr<Twin> (*)();
template <class T>
std::unique_ptr<Twin> make_twin() {
  return std::make_unique<T>();
}

class ObjectStoreContract : public testing::TestWithParam<std::pair<const char*, MakeTwin>> {
 protected:
  core::Result<void> put(const std::string& name, const std::string& content) {
    return run(store().put_if_absent(name, {core::Bytes(content)}));
  }
  std::string get(const std::string& name, std::uint64_t position = 0,
                  std::uint64_t length = 1 << 20) {
    const auto bytes = run(store().get_range(name, position, length));
    return bytes ? std::string(bytes->view()) : core::name_of(bytes.error().code);
  }
  template <class T>
  T run(ports::Task<T> task) {
    return twin_->place().run(std::move(task));
  }
  ports::ObjectStore& store() { return twin_->store(); }

  std::unique_ptr<Twin> twin_ = GetParam().second();
};

TEST_P(ObjectStoreContract, WhatWasPutComesBack) {
  std::vector<core::Bytes> parts = {core::Bytes(std::string("one")), core::Bytes(),
                                    core::Bytes(std::string("two"))};
  ASSERT_TRUE(run(store().put_if_absent("a/b.c/d-e_f", parts)));
  EXPECT_EQ(get("a/b.c/d-e_f"), "onetwo");
  EXPECT_EQ(*run(store().head("a/b.c/d-e_f")), (Info{"a/b.c/d-e_f", 6}));
}

TEST_P(ObjectStoreContract, AnObjectCanBeEmpty) {
  ASSERT_TRUE(put("empty", ""));
  EXPECT_EQ(get("empty"), "");
  EXPECT_EQ(run(store().head("empty"))->size, 0u);
}

TEST_P(ObjectStoreContract, AnObjectNeverChanges) {
  ASSERT_TRUE(put("a", "first"));
  EXPECT_EQ(put("a", "second").error().code, Errc::conflict);
  EXPECT_EQ(put("a", "first").error().code, Errc::conflict);
  EXPECT_EQ(get("a"), "first");
}

TEST_P(ObjectStoreContract, OfRacingPutsExactlyOneWins) {
  constexpr int kRacers = 16;
  int won = 0;
  int done = 0;
  std::string winner;
  for (int i = 0; i < kRacers; ++i) {
    const std::string content = std::to_string(i);
    twin_->place().start(store().put_if_absent("deep/race", {core::Bytes(content)}),
                         [&, content](const core::Result<void>& result) {
                           done += 1;
                           won += result ? 1 : 0;
                           if (result) winner = content;
                         });
  }
  ASSERT_TRUE(twin_->place().run_until([&] { return done == kRacers; }));
  EXPECT_EQ(won, 1);
  EXPECT_EQ(get("deep/race"), winner);
}

TEST_P(ObjectStoreContract, ARangeEndsWithTheObject) {
  ASSERT_TRUE(put("a", "0123456789"));
  EXPECT_EQ(get("a", 2, 3), "234");
  EXPECT_EQ(get("a", 8, 100), "89");
  EXPECT_EQ(get("a", 10, 5), "");
  EXPECT_EQ(get("a", 1000, 5), "");
}

TEST_P(ObjectStoreContract, WhatIsAbsentIsNotFound) {
  EXPECT_EQ(get("nothing"), "not_found");
  EXPECT_EQ(get("no/such/folder"), "not_found");
  EXPECT_EQ(run(store().head("nothing")).error().code, Errc::not_found);
  ASSERT_TRUE(put("a/b", "x"));
  EXPECT_EQ(get("a"), "not_found");
}

TEST_P(ObjectStoreContract, AListIsSortedByNameAndHasAllThatStartsSo) {
  for (const char* name : {"b/2", "b/10", "b-/x", "a", "b/1/z", "c", "bb"}) {
    ASSERT_TRUE(put(name, name));
  }
  const auto names = [&](const std::string& prefix) {
    std::string joined;
    const auto found = run(store().list(prefix));
    for (const Info& info : *found) joined += info.name + " ";
    return joined;
  };
  EXPECT_EQ(names(""), "a b-/x b/1/z b/10 b/2 bb c ");
  EXPECT_EQ(names("b"), "b-/x b/1/z b/10 b/2 bb ");
  EXPECT_EQ(names("b/"), "b/1/z b/10 b/2 ");
  EXPECT_EQ(names("b/1"), "b/1/z b/10 ");
  EXPECT_EQ(names("b/1/"), "b/1/z ");
  EXPECT_EQ(names("zz/"), "");
  EXPECT_EQ(run(store().list("b/10"))->at(0), (Info{"b/10", 4}));
}

TEST_P(ObjectStoreContract, WhatWasRemovedIsGoneAndRemovingIsRepeatable) {
  ASSERT_TRUE(put("a/b", "x"));
  EXPECT_TRUE(run(store().remove("a/b")));
  EXPECT_TRUE(run(store().remove("a/b")));
  EXPECT_TRUE(run(store().remove("no/such")));
  EXPECT_EQ(get("a/b"), "not_found");
  EXPECT_EQ(run(store().list(""))->size(), 0u);
  EXPECT_TRUE(put("a/b", "y"));
  EXPECT_EQ(get("a/b"), "y");
}

TEST_P(ObjectStoreContract, NamesThatNoStoreCanKeepAreInvalid) {
  for (const std::string& name :
       {std::string(""), std::string("/a"), std::string("a/"), std::string("a//b"),
        std::string("a/../b"), std::string("."), std::string("a b"), std::string("~tmp/x"),
        std::string("a\n"), std::string(513, 'a'), std::string(201, 'a')}) {
    EXPECT_EQ(put(name, "x").error().code, Errc::invalid) << name;
    EXPECT_EQ(get(name), "invalid") << name;
    EXPECT_EQ(run(store().remove(name)).error().code, Errc::invalid) << name;
  }
  EXPECT_TRUE(put("..a/...", "x"));
}

TEST_P(ObjectStoreContract, ALargeObjectIsReadInParts) {
  std::string large(11 << 20, 'x');
  for (std::size_t i = 0; i < large.size(); i += 4096) large[i] = static_cast<char>(i / 4096);
  ASSERT_TRUE(put("large", large));
  std::string all;
  for (std::size_t at = 0; at < large.size(); at += 1000000) all += get("large", at, 1000000);
  EXPECT_TRUE(all == large);
}

INSTANTIATE_TEST_SUITE_P(, ObjectStoreContract,
                         testing::Values(std::pair("Simulated", MakeTwin(make_twin<SimTwin>)),
                                         std::pair("Files", MakeTwin(make_twin<FileTwin>)),
                                         std::pair("S3", MakeTwin(make_twin<S3Twin>)),
                                         std::pair("S3Prefix", MakeTwin(make_twin<S3PrefixTwin>)),
                                         std::pair("Postgres", MakeTwin(make_twin<PostgresTwin>)),
                                         std::pair("Rados", MakeTwin(make_twin<RadosTwin>))),
                         [](const auto& param) { return std::string(param.param.first); });

class SegmentStoreContract : public ObjectStoreContract {
 protected:
  ports::SegmentStore& segments() { return dynamic_cast<ports::SegmentStore&>(store()); }
  std::string write(std::uint64_t version, std::uint64_t position, const std::string& content) {
    const auto written = run(segments().write({"a", version, position, {core::Bytes(content)}}));
    return written ? "ok" : core::name_of(written.error().code);
  }
};

TEST_P(SegmentStoreContract, OnlyAWriteAtTheStartCreatesAnObject) {
  EXPECT_EQ(write(1, 3, "two"), "conflict");
  EXPECT_EQ(get("a"), "not_found");
  EXPECT_EQ(write(2, 0, "one"), "ok");
  EXPECT_EQ(write(3, 3, "two"), "ok");
  EXPECT_EQ(get("a"), "onetwo");
}

TEST_P(SegmentStoreContract, OnlyTheNewestWriteCanBeRepeated) {
  ASSERT_TRUE(put("a", "front 0"));
  for (const std::uint64_t version : {9U, 10U, 16U, 256U}) {
    EXPECT_EQ(write(version, 6, std::to_string(version)), "ok");
    EXPECT_EQ(write(version, 6, std::to_string(version)), "ok");
    EXPECT_EQ(write(version - 1, 6, "old"), "conflict");
    EXPECT_EQ(write(version - 1, 0, "old"), "conflict");
  }
  EXPECT_EQ(get("a"), "front 256");
}

TEST_P(SegmentStoreContract, ASealRejectsEveryWriteIncludingARepeatedOne) {
  ASSERT_EQ(write(1, 0, "one"), "ok");
  for (const bool discards : {false, false, true}) {
    ASSERT_TRUE(run(segments().seal("a", discards)));
    EXPECT_EQ(write(1, 0, "one"), "conflict");
    EXPECT_EQ(write(~std::uint64_t{0}, 3, "two"), "conflict");
    EXPECT_EQ(get("a"), discards ? "" : "one");
  }
}

TEST_P(SegmentStoreContract, ASealPreventsTheCreationOfAnObject) {
  ASSERT_TRUE(run(segments().seal("a", false)));
  EXPECT_EQ(write(1, 0, "one"), "conflict");
  EXPECT_EQ(*run(store().head("a")), (Info{"a", 0}));
}

INSTANTIATE_TEST_SUITE_P(, SegmentStoreContract,
                         testing::Values(std::pair("Simulated", MakeTwin(make_twin<SimTwin>)),
                                         std::pair("Rados", MakeTwin(make_twin<RadosTwin>))),
                         [](const auto& param) { return std::string(param.param.first); });

}  // namespace object_store_contract_test
}  // namespace
