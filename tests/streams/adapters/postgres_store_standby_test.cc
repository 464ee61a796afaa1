#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/adapters/clock/asio_timers.h"
#include "streams/adapters/chain/chain_store.h"
#include "streams/adapters/postgres/postgres_store.h"
#include "tests/base/support/place.h"
#include "tests/streams/support/postgres_server.h"

// Objects in a PostgreSQL server whose synchronous standby is not connected.

namespace adapters {
namespace {
namespace postgres_store_standby_test {

using core::Errc;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr core::ClusterIdentity kCluster{1, 2};
constexpr core::Life kLife{core::NodeId{1}, core::Epoch{1}};

class PostgresStoreStandbyTest : public testing::Test {
 protected:
  void set_standbys(const std::string& names) {
    ASSERT_TRUE(admin_.run("ALTER SYSTEM SET synchronous_standby_names = '" + names + "'"));
    if (names.empty()) {
      ASSERT_TRUE(admin_.run("SELECT pg_reload_conf()::int::bigint"));
      return;
    }
    // The restart applies role settings too. Commits start to wait once the checkpointer runs.
    server_.stop();
    server_.start();
    ASSERT_TRUE(admin_.run("CHECKPOINT"));
  }

  ports::Task<core::Result<void>> put(const std::string& name) {
    return store_->put_if_absent(name, {core::Bytes(std::string("x"))});
  }

  /// Runs `task` and cancels each of its waits for the standby.
  template <class T>
  T run_with_cancelled_waits(ports::Task<T> task) {
    std::optional<T> result;
    place_.start(std::move(task), [&result](T value) { result = std::move(value); });
    while (!result) {
      EXPECT_TRUE(
          admin_.run("SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity "
                     "WHERE wait_event = 'SyncRep'"));
      place_.run(pause());
    }
    return std::move(*result);
  }

  ports::Task<bool> pause() {
    co_await timers_.sleep_until(timers_.now() + milliseconds(20));
    co_return true;
  }

  tests::PostgresServer server_;
  PostgresPlace database_ = *parse_postgres_url(server_.url("s"));
  SqlSession admin_{database_, seconds(60)};
  tests::RealPlace place_;
  AsioTimers timers_;
  std::unique_ptr<PostgresStore> store_ = std::move(*PostgresStore::open(database_));
};

TEST_F(PostgresStoreStandbyTest, AnInsertWhoseWaitWasCancelledHasAnUnknownOutcome) {
  set_standbys("nobody");
  const auto first = run_with_cancelled_waits(put("a"));
  ASSERT_FALSE(first);
  EXPECT_EQ(first.error().code, Errc::unknown);
}

TEST_F(PostgresStoreStandbyTest, ACancelledWaitIsNoticedIfTheRoleSuppressesWarnings) {
  ASSERT_TRUE(admin_.run("ALTER ROLE postgres SET client_min_messages = error"));
  set_standbys("nobody");
  EXPECT_FALSE(run_with_cancelled_waits(put("a")));
}

TEST_F(PostgresStoreStandbyTest, ATakenNameIsAConflictOnlyOnceTheStandbyHasTheRow) {
  set_standbys("nobody");
  (void)run_with_cancelled_waits(put("a"));
  ASSERT_TRUE(place_.run(store_->head("a"))) << "the row is visible on the primary";
  EXPECT_EQ(run_with_cancelled_waits(put("a")).error().code, Errc::unknown);
  set_standbys("");
  EXPECT_EQ(place_.run(put("a")).error().code, Errc::conflict);
}

TEST_F(PostgresStoreStandbyTest, ATakeoverDoesNotTrustASealThatTheStandbyLacks) {
  ChainOptions options;
  options.backoff.give_up_after = milliseconds(200);
  ChainStore chains(*store_, timers_, core::Random(1), "", options);
  ASSERT_TRUE(place_.run(chains.claim(kCluster, core::StoreId{3, 4}, true)));
  ASSERT_TRUE(place_.run(chains.create({.cluster = kCluster, .life = kLife})));
  set_standbys("nobody");
  ASSERT_TRUE(admin_.run_script("SET synchronous_commit = local"));
  ChainHeader seal;
  seal.kind = ChainKind::seal;
  seal.owner = {kCluster, kLife};
  const std::string header = encode_chain_header(seal);
  ASSERT_TRUE(admin_.run("INSERT INTO s.object VALUES ($1, $2)",
                         {sql_text(chain_name(seal.owner, 0)), sql_bytes(header + header)}));
  EXPECT_FALSE(run_with_cancelled_waits(chains.take_over(kLife)));
  set_standbys("");
  EXPECT_TRUE(place_.run(chains.take_over(kLife)));
}

TEST_F(PostgresStoreStandbyTest, AnInspectionNeedsNeitherTheStandbyNorAWritableServer) {
  ASSERT_TRUE(place_.run(put("a")));
  ASSERT_TRUE(admin_.run("ALTER SYSTEM SET default_transaction_read_only = on"));
  PostgresPlace inspected = database_;
  inspected.is_inspected = true;
  admin_ = SqlSession(inspected, seconds(60));
  set_standbys("nobody");
  const auto store = PostgresStore::open_as_found(inspected);
  const auto listed = place_.run(store->list(""));
  ASSERT_TRUE(listed) << listed.error().context;
  EXPECT_EQ(listed->size(), 1u);
  EXPECT_FALSE(place_.run(store_->head("a"))) << "a node must not read from an abandoned primary";
}

}  // namespace postgres_store_standby_test
}  // namespace
}  // namespace adapters
