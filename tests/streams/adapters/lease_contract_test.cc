#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "sim/base/timers.h"
#include "sim/streams/lease.h"
#include "streams/adapters/memory/memory_lease.h"
#include "streams/adapters/postgres/postgres_lease.h"
#include "streams/adapters/postgres/schema.h"
#include "streams/ports/lease.h"
#include "tests/base/support/place.h"
#include "tests/streams/support/postgres_server.h"

namespace {

using namespace std::chrono_literals;
using core::Life;

/// A lease, where its callers run, and a way to let its time pass.
struct Twin {
  virtual ~Twin() = default;
  virtual tests::Place& place() = 0;
  virtual ports::Lease& lease() = 0;
  /// Returns when so much time has passed on the lease's own clock.
  virtual void pass(core::Time time) = 0;
};

/// On virtual time, which its clock shares.
struct MemoryTwin final : Twin {
  tests::Place& place() override { return here; }
  ports::Lease& lease() override { return memory; }
  void pass(core::Time time) override { here.world().run_for(time); }
  tests::SimPlace here;
  sim::SimTimers clock{here.world()};
  adapters::MemoryLease memory{clock};
};

struct SimTwin final : Twin {
  tests::Place& place() override { return here; }
  ports::Lease& lease() override { return link; }
  void pass(core::Time time) override { here.world().run_for(time); }
  tests::SimPlace here;
  sim::SimLeaseStore shared{here.world()};
  sim::SimLease link{here.world(), shared};
};

struct PostgresTwin final : Twin {
  explicit PostgresTwin(const adapters::PostgresPlace& where)
      : rows(where), session(where, std::chrono::seconds(20)) {
    EXPECT_TRUE(adapters::prepare_schema(session));
  }
  tests::Place& place() override { return here; }
  ports::Lease& lease() override { return rows; }
  /// The database's clock cannot be moved, so what it has written down is.
  void pass(core::Time time) override {
    EXPECT_TRUE(session.run("UPDATE " + session.place().table("lease") +
                                " SET expires = expires - $1 * interval '1 microsecond'",
                            {adapters::sql_number(static_cast<std::uint64_t>(time.count()))}));
  }
  tests::RealPlace here;
  adapters::PostgresLease rows;
  adapters::SqlSession session;
};

using MakeTwin = std::unique_ptr<Twin> (*)();
template <class T>
std::unique_ptr<Twin> make_twin() {
  return std::make_unique<T>();
}

std::unique_ptr<Twin> make_postgres() {
  return std::make_unique<PostgresTwin>(
      *adapters::parse_postgres_url(tests::PostgresServer::shared().fresh_url()));
}

std::unique_ptr<Twin> make_pooled_postgres() {
  tests::PostgresServer& server = tests::PostgresServer::shared();
  static const tests::PgBouncer pooler(server);
  return std::make_unique<PostgresTwin>(*adapters::parse_postgres_url(
      tests::PostgresServer::url_at(pooler.port(), server.fresh_schema())));
}

constexpr Life life(std::uint32_t node, std::uint64_t epoch) {
  return {core::NodeId{node}, core::Epoch{epoch}};
}

class LeaseContract : public testing::TestWithParam<std::pair<const char*, MakeTwin>> {
 protected:
  core::Result<Life> acquire(Life self) { return run(lease().acquire(self, 60s)); }
  std::optional<Life> holder() {
    const auto held = run(lease().holder());
    EXPECT_TRUE(held);
    return held ? *held : std::nullopt;
  }
  template <class T>
  T run(ports::Task<T> task) {
    return twin_->place().run(std::move(task));
  }
  ports::Lease& lease() { return twin_->lease(); }

  std::unique_ptr<Twin> twin_ = GetParam().second();
};

TEST_P(LeaseContract, AFreeLeaseIsTaken) {
  EXPECT_EQ(holder(), std::nullopt);
  EXPECT_EQ(acquire(life(1, 1)), life(1, 1));
  EXPECT_EQ(holder(), life(1, 1));
}

TEST_P(LeaseContract, WhoeverHoldsItIsNamedToOthers) {
  ASSERT_TRUE(acquire(life(1, 1)));
  EXPECT_EQ(acquire(life(2, 9)), life(1, 1));
  EXPECT_EQ(holder(), life(1, 1));
}

TEST_P(LeaseContract, RenewingMovesItsEnd) {
  ASSERT_TRUE(acquire(life(1, 1)));
  twin_->pass(40s);
  ASSERT_EQ(acquire(life(1, 1)), life(1, 1));
  twin_->pass(40s);
  EXPECT_EQ(acquire(life(2, 1)), life(1, 1));
}

TEST_P(LeaseContract, OneThatRanOutIsFree) {
  ASSERT_TRUE(acquire(life(1, 1)));
  twin_->pass(61s);
  EXPECT_EQ(holder(), std::nullopt);
  EXPECT_EQ(acquire(life(2, 1)), life(2, 1));
  EXPECT_EQ(acquire(life(1, 1)), life(2, 1));
}

TEST_P(LeaseContract, ANewerLifeOfTheNodeTakesItOverAtOnceAndAnOlderOneDoesNot) {
  ASSERT_TRUE(acquire(life(1, 2)));
  EXPECT_EQ(acquire(life(1, 3)), life(1, 3));
  EXPECT_EQ(acquire(life(1, 2)), life(1, 3));
}

TEST_P(LeaseContract, WhoHoldsItMayFreeIt) {
  ASSERT_TRUE(acquire(life(1, 2)));
  EXPECT_TRUE(run(lease().release(life(1, 1))));
  EXPECT_TRUE(run(lease().release(life(2, 2))));
  EXPECT_EQ(holder(), life(1, 2));
  EXPECT_TRUE(run(lease().release(life(1, 2))));
  EXPECT_EQ(holder(), std::nullopt);
  EXPECT_TRUE(run(lease().release(life(1, 2))));
  EXPECT_EQ(acquire(life(2, 1)), life(2, 1));
}

TEST_P(LeaseContract, OfSeveralThatAskAtOnceOneHasItAndAllHearOfThatOne) {
  constexpr std::uint32_t kNodes = 8;
  std::vector<Life> told;
  for (std::uint32_t node = 1; node <= kNodes; ++node) {
    twin_->place().start(lease().acquire(life(node, 1), 60s), [&](const core::Result<Life>& held) {
      ASSERT_TRUE(held);
      told.push_back(*held);
    });
  }
  ASSERT_TRUE(twin_->place().run_until([&] { return told.size() == kNodes; }));
  EXPECT_EQ(told, std::vector<Life>(kNodes, *holder()));
}

TEST(PostgresLeaseTest, ALeaseFromAClockThatWasAheadEndsWithinAMinute) {
  const std::unique_ptr<Twin> twin = make_postgres();
  const auto acquire = [&twin](Life self, core::Time ttl) {
    return twin->place().run(twin->lease().acquire(self, ttl));
  };
  ASSERT_TRUE(acquire(life(1, 1), 90 * 24h));  // Stores the same row as such a clock.
  EXPECT_EQ(acquire(life(2, 1), 10s), life(1, 1));
  twin->pass(41s);
  EXPECT_EQ(acquire(life(2, 1), 10s), life(2, 1));
}

INSTANTIATE_TEST_SUITE_P(Leases, LeaseContract,
                         testing::Values(std::pair("memory", &make_twin<MemoryTwin>),
                                         std::pair("sim", &make_twin<SimTwin>),
                                         std::pair("postgres", &make_postgres),
                                         std::pair("postgres_pooled", &make_pooled_postgres)),
                         [](const auto& param) { return std::string(param.param.first); });

}  // namespace
