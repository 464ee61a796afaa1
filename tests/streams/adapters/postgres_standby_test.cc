#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "tests/streams/adapters/postgres_node_log.h"
#include "tests/streams/support/postgres_server.h"

// What a log says whose server waits for a synchronous standby that never answers.

namespace adapters {
namespace {

using core::Errc;
using core::Index;
using tests::PostgresServer;
using Words = std::vector<std::string>;

/// For which standbys a commit waits: `change` is what ALTER SYSTEM takes.
void set_standbys(SqlSession& admin, const std::string& change) {
  ASSERT_TRUE(admin.run("ALTER SYSTEM " + change));
  ASSERT_TRUE(admin.run("SELECT pg_reload_conf()::int::bigint"));
}

bool waits_for_nobody(SqlSession& admin) {
  const auto names = admin.run("SHOW synchronous_standby_names");
  return names && names->bytes(0, 0) == "nobody";
}

/// Ended, it would show an entry that the replica lacks.
TEST(PostgresStandbyTest, ACommitThatWaitsForAReplicaIsLeftAlone) {
  PostgresServer server;
  const std::string url = server.url("s");
  NodeLog node(url, {.statement_patience = std::chrono::milliseconds(300),
                     .append_patience = std::chrono::milliseconds(1500)});
  SqlSession admin(*parse_postgres_url(url), std::chrono::seconds(20));
  set_standbys(admin, "SET synchronous_standby_names = 'nobody'");
  ASSERT_TRUE(node.run_until([&] { return waits_for_nobody(admin); }));
  EXPECT_EQ(node.append({"a"}).error().code, Errc::unknown);
  EXPECT_EQ(node.payloads(), Words());
  set_standbys(admin, "RESET synchronous_standby_names");
  ASSERT_TRUE(node.run_until([&] { return node.payloads() == Words{"a"}; }));
  EXPECT_EQ(node.append({"b"}), Index{2});
}

/// An operator ended the wait, or the server did as it stopped: the entry can be seen, and would be
/// lost with the primary.
TEST(PostgresStandbyTest, WhatAReplicaLacksIsNeitherTakenForDurableNorRead) {
  PostgresServer server;
  const std::string url = server.url("s");
  NodeLog node(url, {.statement_patience = std::chrono::milliseconds(300),
                     .append_patience = std::chrono::milliseconds(3000)});
  SqlSession admin(*parse_postgres_url(url), std::chrono::seconds(20));
  set_standbys(admin, "SET synchronous_standby_names = 'nobody'");
  ASSERT_TRUE(node.run_until([&] { return waits_for_nobody(admin); }));
  std::optional<core::Result<Index>> answer;
  node.place.start(node.log->append({"a"}, ports::LogSpace::ordinary),
                   [&](core::Result<Index> first) { answer = std::move(first); });
  ASSERT_TRUE(node.run_until([&] {
    EXPECT_TRUE(
        admin.run("SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity "
                  "WHERE wait_event = 'SyncRep'"));
    const auto visible = admin.run("SELECT count(*) FROM s.log WHERE idx = 1");
    return visible && visible->number(0, 0) == 1;
  }));
  ASSERT_TRUE(node.place.run_until([&] { return answer.has_value(); }));
  ASSERT_FALSE(*answer) << "nobody has it but the primary";
  EXPECT_EQ(answer->error().code, Errc::unknown);
  const auto entries = node.read(0);
  ASSERT_FALSE(entries);
  EXPECT_EQ(entries.error().code, Errc::unavailable);
  set_standbys(admin, "RESET synchronous_standby_names");
  ASSERT_TRUE(node.run_until([&] { return node.read(0).has_value(); }));
  EXPECT_EQ(node.payloads(), Words{"a"});
  EXPECT_EQ(node.append({"b"}), Index{2});
}

/// The server says so with a warning, and calls the commit done.
TEST(PostgresStandbyTest, ACommitWhoseWaitWasCancelledIsNotDone) {
  PostgresServer server;
  const std::string url = server.url("s");
  NodeLog node(url, {.statement_patience = std::chrono::seconds(2),
                     .append_patience = std::chrono::seconds(3)});
  SqlSession admin(*parse_postgres_url(url), std::chrono::seconds(20));
  set_standbys(admin, "SET synchronous_standby_names = 'nobody'");
  ASSERT_TRUE(node.run_until([&] { return waits_for_nobody(admin); }));
  std::optional<core::Result<Index>> answer;
  node.place.start(node.log->append({"a"}, ports::LogSpace::ordinary),
                   [&](core::Result<Index> first) { answer = std::move(first); });
  ASSERT_TRUE(node.run_until([&] {
    EXPECT_TRUE(
        admin.run("SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity "
                  "WHERE wait_event = 'SyncRep'"));
    return answer.has_value();
  }));
  ASSERT_FALSE(*answer) << "nobody has it but the primary";
  EXPECT_EQ(answer->error().code, Errc::unknown);
}

}  // namespace
}  // namespace adapters
