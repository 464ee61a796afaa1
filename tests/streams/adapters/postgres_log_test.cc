#include "streams/adapters/postgres/log/postgres_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/core/encoding/crc64.h"
#include "streams/adapters/postgres/schema.h"
#include "tests/base/support/wait_until.h"
#include "tests/streams/adapters/postgres_node_log.h"
#include "tests/streams/support/postgres_server.h"
#include "tests/streams/support/statement_proxy.h"

namespace adapters {
namespace {

using core::Errc;
using core::Index;
using testing::HasSubstr;
using tests::PostgresServer;
using tests::StatementProxy;
using Fault = StatementProxy::Fault;

constexpr const char* kAppend = "WITH added AS";
// Others go on within two seconds, whatever one of them does (P11): no append is tried for longer.
constexpr PostgresLogOptions kTwoSeconds{.statement_patience = std::chrono::seconds(5),
                                         .append_patience = std::chrono::seconds(2)};

class PostgresLogTest : public testing::Test {
 protected:
  /// As somebody else with access to the database.
  void execute(const std::string& statements) {
    const auto done = session_.run_script(statements);
    ASSERT_TRUE(done) << done.error().text;
  }
  core::Error open_error(const std::string& url) {
    tests::RealPlace place;
    const auto log = PostgresLog::open(place.executor(), *parse_postgres_url(url));
    return log ? core::Error{} : log.error();
  }

  PostgresServer& server_ = PostgresServer::shared();
  std::string schema_ = server_.fresh_schema();
  std::string url_ = server_.url(schema_);
  SqlSession session_{*parse_postgres_url(url_), std::chrono::seconds(20)};
};

using Words = std::vector<std::string>;

// ---- the schema ------------------------------------------------------------------------------

TEST_F(PostgresLogTest, FirstNodesThatStartAtOnceMakeOneLog) {
  std::vector<std::thread> nodes;
  std::vector<core::Result<void>> results(6);
  for (core::Result<void>& result : results) {
    nodes.emplace_back([&] {
      SqlSession session(*parse_postgres_url(url_), std::chrono::seconds(20));
      result = prepare_schema(session);
    });
  }
  for (std::thread& node : nodes) node.join();
  for (const auto& result : results) EXPECT_TRUE(result) << result.error().context;
  EXPECT_EQ(NodeLog(url_).append({"a"}), Index{1});
}

TEST_F(PostgresLogTest, ANewerFormatIsRefusedByItsNumber) {
  { const NodeLog first(url_); }
  execute("UPDATE " + schema_ + ".format SET version = 9");
  const core::Error error = open_error(url_);
  EXPECT_EQ(error.code, Errc::invalid);
  EXPECT_THAT(error.context,
              HasSubstr("stores the command log in format 9, but this build reads format 1"));
}

TEST_F(PostgresLogTest, SchemasOfOneDatabaseAreLogsOfTheirOwn) {
  NodeLog one(url_);
  NodeLog other(server_.fresh_url());
  ASSERT_TRUE(one.append({"a"}));
  EXPECT_EQ(other.payloads(), Words());
}

TEST_F(PostgresLogTest, AServerThatMayLoseWhatItCommittedIsRefused) {
  const PostgresServer careless({"fsync=off"});
  const core::Error fsync = open_error(careless.url("s"));
  EXPECT_EQ(fsync.code, Errc::invalid);
  EXPECT_THAT(fsync.context, HasSubstr("fsync=off"));
  EXPECT_THAT(fsync.context, HasSubstr("assume_durable=on"));
  const PostgresServer torn({"full_page_writes=off"});
  EXPECT_THAT(open_error(torn.url("s")).context, HasSubstr("full_page_writes=off"));
}

TEST_F(PostgresLogTest, AStandbyIsRefused) {
  PostgresServer standby;
  standby.stop();
  std::ofstream(standby.path("data/standby.signal")).close();
  standby.start();
  const core::Error error = open_error(standby.url("s"));
  EXPECT_EQ(error.code, Errc::invalid);
  EXPECT_THAT(error.context, HasSubstr("the server is a standby"));
}

// ---- several writers -------------------------------------------------------------------------

TEST_F(PostgresLogTest, RacingWritersGetEveryEntryInOnce) {
  constexpr int kNodes = 4;
  constexpr int kBatches = 40;
  { const NodeLog first(url_); }
  std::vector<std::thread> nodes;
  for (int node = 0; node < kNodes; ++node) {
    nodes.emplace_back([&, node] {
      NodeLog log(url_);
      for (int i = 0; i < kBatches; ++i) {
        const std::string mark = std::to_string(node) + ":" + std::to_string(i);
        EXPECT_TRUE(log.append({mark + "a", mark + "b"}));
      }
    });
  }
  for (std::thread& node : nodes) node.join();
  const auto entries = NodeLog(url_).read(0);
  ASSERT_TRUE(entries);
  ASSERT_EQ(entries->size(), 2u * kNodes * kBatches);
  std::uint64_t checksum = 0;
  std::vector<int> next_of(kNodes, 0);
  for (std::size_t i = 0; i < entries->size(); i += 2) {
    const std::string& first = (*entries)[i].payload;
    const auto node = static_cast<std::size_t>(first[0] - '0');
    const std::string mark = std::to_string(node) + ":" + std::to_string(next_of[node]++);
    EXPECT_EQ(first, mark + "a");
    EXPECT_EQ((*entries)[i + 1].payload, mark + "b");
    for (const std::size_t at : {i, i + 1}) {
      checksum = core::extend_crc64(checksum, (*entries)[at].payload);
      EXPECT_EQ((*entries)[at].checksum, checksum);
      EXPECT_EQ((*entries)[at].index, Index{at + 1});
    }
  }
}

TEST_F(PostgresLogTest, ABusyWriterDoesNotStarveAnotherOnASlowServer) {
  NodeLog quiet(url_);
  execute("CREATE FUNCTION " + schema_ +
          ".slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.2); RETURN NULL; "
          "END'; CREATE TRIGGER slow AFTER INSERT ON " +
          schema_ + ".log FOR EACH ROW EXECUTE FUNCTION " + schema_ + ".slow()");
  std::atomic<int> appended = 0;
  std::jthread busy([&](const std::stop_token& stop) {
    NodeLog log(url_);
    while (!stop.stop_requested()) appended += log.append({"busy"}) ? 1 : 0;
  });
  constexpr int kBeats = 5;
  int overtaken = 0;
  for (int i = 0; i < kBeats; ++i) {
    const int earlier = appended;
    tests::wait_until([&] { return appended > earlier; });
    const int before = appended;
    ASSERT_TRUE(quiet.append({"heartbeat"}));
    overtaken += appended - before;
  }
  EXPECT_LE(overtaken, 3 * kBeats);
}

TEST_F(PostgresLogTest, AnAppendOfAnotherNodeWakesWhoWaits) {
  NodeLog one(url_);
  NodeLog other(url_);
  bool woken = false;
  one.place.start(one.log->wait(Index{0}), [&](const core::Result<void>&) { woken = true; });
  ASSERT_TRUE(other.append({"a"}));
  EXPECT_TRUE(one.place.run_until([&] { return woken; }));
  EXPECT_EQ(one.payloads(), Words{"a"});
}

TEST_F(PostgresLogTest, AReaderBehindATruncationIsToldSo) {
  NodeLog reader(url_);
  NodeLog other(url_);
  ASSERT_TRUE(other.append({"a", "b", "c", "d"}));
  EXPECT_EQ(reader.read(1)->size(), 3u);
  ASSERT_TRUE(other.place.run(other.log->store_snapshot({Index{3}, 3, {"s"}})));
  ASSERT_TRUE(other.place.run(other.log->truncate(Index{3})));
  EXPECT_EQ(reader.read(1).error().code, Errc::not_found);
  EXPECT_EQ(reader.read(3)->size(), 1u);
  EXPECT_EQ(reader.append({"e"}), Index{5});
}

// ---- P11: who stands still, and answers that are lost ----------------------------------------

class StandingStillTest : public PostgresLogTest {
 protected:
  /// A node whose Sync is withheld holds the place behind the last entry, and others want it.
  void expect_that_others_go_on(std::uint16_t port) {
    StatementProxy proxy(port);
    NodeLog still(PostgresServer::url_at(proxy.port(), schema_));
    NodeLog other(PostgresServer::url_at(port, schema_), kTwoSeconds);
    proxy.spoil_next(Fault::hold_sync, kAppend);
    std::optional<core::Result<Index>> answer;
    still.place.start(still.log->append({"still"}, ports::LogSpace::ordinary),
                      [&](core::Result<Index> first) { answer = std::move(first); });
    ASSERT_TRUE(still.run_until([this] { return has_open_append(); }));
    EXPECT_TRUE(other.append({"other"}));
    // What it had begun was taken back; it goes on as well, before the other one or behind it.
    ASSERT_TRUE(still.place.run_until([&] { return answer.has_value(); }));
    EXPECT_TRUE(*answer);
    EXPECT_THAT(other.payloads(), testing::UnorderedElementsAre("other", "still"));
  }

  bool has_open_append() {
    const auto open = session_.run(
        "SELECT count(*) FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND wait_event = "
        "'ClientRead' AND query LIKE 'WITH added AS%' || $1 || '.log%'",
        {sql_text(schema_)});
    EXPECT_TRUE(open) << open.error().text;
    return open && open->number(0, 0) == 1;
  }
};

TEST_F(StandingStillTest, ANodeThatStandsStillBeforeItsCommitStopsNobody) {
  expect_that_others_go_on(server_.port());
}

TEST_F(StandingStillTest, NorDoesItThroughAPooler) {
  const tests::PgBouncer pooler(server_);
  expect_that_others_go_on(pooler.port());
}

TEST_F(PostgresLogTest, AForgottenTransactionThatLocksTheLogStopsNobody) {
  NodeLog node(url_, {.statement_patience = std::chrono::milliseconds(500),
                      .append_patience = std::chrono::seconds(10)});
  execute("BEGIN; LOCK TABLE " + schema_ + ".log IN SHARE MODE");
  EXPECT_EQ(node.append({"a"}), Index{1});
}

TEST_F(PostgresLogTest, AnAppendWhoseAnswerWasLostIsFoundInItsPlace) {
  StatementProxy proxy(server_.port());
  NodeLog node(PostgresServer::url_at(proxy.port(), schema_));
  ASSERT_EQ(node.append({"a"}), Index{1});
  proxy.spoil_next(Fault::lose_answer, kAppend);
  EXPECT_EQ(node.append({"b", "c"}), Index{2});
  EXPECT_TRUE(proxy.has_spoilt());
  EXPECT_EQ(node.append({"d"}), Index{4});
  EXPECT_EQ(node.payloads(), (Words{"a", "b", "c", "d"}));
}

TEST_F(PostgresLogTest, AnAppendThatNeverArrivedIsMadeInItsPlace) {
  StatementProxy proxy(server_.port());
  NodeLog node(PostgresServer::url_at(proxy.port(), schema_));
  proxy.spoil_next(Fault::lose_request, kAppend);
  EXPECT_EQ(node.append({"a", "b"}), Index{1});
  EXPECT_TRUE(proxy.has_spoilt());
  EXPECT_EQ(node.payloads(), (Words{"a", "b"}));
}

TEST_F(PostgresLogTest, AnAppendWithoutAnAnswerGoesBehindWhoTookItsPlace) {
  StatementProxy proxy(server_.port());
  NodeLog node(PostgresServer::url_at(proxy.port(), schema_));
  NodeLog other(url_);
  ASSERT_EQ(other.append({"other"}), Index{1});
  proxy.spoil_next(Fault::lose_request, kAppend);
  EXPECT_EQ(node.append({"a"}), Index{2});
  EXPECT_EQ(node.payloads(), (Words{"other", "a"}));
}

TEST_F(PostgresLogTest, WhatCannotBeFoundOutInTimeIsUnknown) {
  PostgresServer server;
  StatementProxy proxy(server.port());
  NodeLog node(PostgresServer::url_at(proxy.port(), "s"),
               {.statement_patience = std::chrono::seconds(5),
                .append_patience = std::chrono::milliseconds(300)});
  ASSERT_TRUE(node.append({"a"}));
  proxy.spoil_next(Fault::hold_sync, kAppend);
  std::optional<core::Result<Index>> answer;
  node.place.start(node.log->append({"b"}, ports::LogSpace::ordinary),
                   [&](core::Result<Index> first) { answer = std::move(first); });
  ASSERT_TRUE(node.run_until([&] { return proxy.has_spoilt(); }));
  server.stop();
  ASSERT_TRUE(node.place.run_until([&] { return answer.has_value(); }));
  EXPECT_EQ(answer->error().code, Errc::unknown);
  EXPECT_THAT(answer->error().context, HasSubstr("127.0.0.1"));
}

TEST_F(PostgresLogTest, EachTransactionMakesItselfDurable) {
  { const NodeLog first(url_); }
  execute("CREATE TABLE " + schema_ + ".seen (value text); CREATE FUNCTION " + schema_ +
          ".note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO " + schema_ +
          ".seen VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$; "
          "CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON " +
          schema_ + ".log DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION " + schema_ +
          ".note()");
  // As a role's or a database's setting, or what a pooler's connection was left with.
  ASSERT_TRUE(NodeLog(url_ + "&options=-csynchronous_commit%3Doff").append({"a"}));
  ASSERT_TRUE(NodeLog(url_ + "&options=-csynchronous_commit%3Dremote_apply").append({"b"}));
  const auto seen = session_.run("SELECT string_agg(value, ',') FROM " + schema_ + ".seen");
  ASSERT_TRUE(seen);
  EXPECT_EQ(seen->bytes(0, 0), "on,remote_apply");
}

// ---- the server goes away and comes back -----------------------------------------------------

TEST_F(PostgresLogTest, AServerThatWasKilledIsUsedAgain) {
  PostgresServer server;
  NodeLog node(server.url("s"), {.statement_patience = std::chrono::seconds(5),
                                 .append_patience = std::chrono::milliseconds(300)});
  ASSERT_TRUE(node.append({"a"}));
  server.kill9();
  ASSERT_FALSE(node.append({"never"}));
  EXPECT_EQ(node.read(0).error().code, Errc::unavailable);
  server.start();
  EXPECT_EQ(node.append({"b"}).error().code, Errc::unavailable) << "it finds the restart";
  const auto again = node.append({"b"});
  ASSERT_TRUE(again) << again.error().context;
  EXPECT_EQ(node.payloads(), (Words{"a", "b"}));
}

TEST_F(PostgresLogTest, WhatIsNotEvenSentIsNotInDoubt) {
  PostgresServer server;
  NodeLog node(server.url("s"));
  ASSERT_TRUE(node.append({"a"}));
  server.stop();
  EXPECT_EQ(node.append({"b"}).error().code, Errc::unavailable);
  server.start();
  EXPECT_EQ(node.append({"b"}).error().code, Errc::unavailable) << "it finds the restart";
  EXPECT_EQ(node.append({"b"}), Index{2});
}

// P09
TEST_F(PostgresLogTest, ALogThatWasTakenBackIsRefused) {
  NodeLog node(url_);
  ASSERT_TRUE(node.append({"a", "b", "c"}));
  execute("DELETE FROM " + schema_ + ".log WHERE idx > 1");
  EXPECT_EQ(node.append({"d"}).error().code, Errc::corrupt);
  EXPECT_EQ(node.read(3).error().code, Errc::corrupt);
  NodeLog other(url_);
  ASSERT_TRUE(other.append({"x", "y", "z"}));
  EXPECT_EQ(node.append({"d"}).error().code, Errc::corrupt);
}

}  // namespace
}  // namespace adapters
