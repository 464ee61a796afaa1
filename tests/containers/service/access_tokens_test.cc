#include "containers/service/access_tokens.h"

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <string>

#include "sim/base/timers.h"
#include "sim/base/world.h"
#include "tests/containers/support/fake_container_service.h"

namespace drivers {
namespace {

using permit::Right;

class AccessTokensTest : public testing::Test {
 protected:
  /// Empty: it was done.
  std::string outcome_of(ports::Task<core::Result<void>> change) {
    auto done = boost::asio::co_spawn(io, std::move(change), boost::asio::use_future);
    io.restart();
    io.run();
    const core::Result<void> result = done.get();
    following.update(*service.view());
    return result ? "" : result.error().context;
  }

  static permit::Token token(const char* name, Right right) {
    return permit::make_token(name, {{right}}, "secret", "salt");
  }

  boost::asio::io_context io;
  sim::SimWorld world{1};
  sim::SimTimers timers{world};
  tests::FakeContainerService service{io.get_executor()};
  TokenBook book;
  AccessTokens following{book};
  AccessKeeper keeper{service, timers};
};

TEST_F(AccessTokensTest, WhatTheClusterKeepsIsTakenAtItsListeners) {
  EXPECT_EQ(outcome_of(keeper.add(token("ops", Right::operate))), "");
  EXPECT_EQ(book.tokens()->at("ops"), token("ops", Right::operate));
  EXPECT_EQ(outcome_of(keeper.add(token("ops", Right::admin))),
            "an access token named 'ops' already exists; revoke it first");
  EXPECT_EQ(outcome_of(keeper.remove("ops")), "");
  EXPECT_TRUE(book.tokens()->empty());
  EXPECT_EQ(outcome_of(keeper.remove("ops")), "access token 'ops' does not exist");
}

TEST_F(AccessTokensTest, AGrantOverStreamsMeansNothingHere) {
  EXPECT_EQ(outcome_of(keeper.add(token("web", Right::read))),
            "read:: this grant applies only to streams; a container cluster accepts viewer, "
            "operator or admin");
  EXPECT_TRUE(service.view()->access.empty());
}

TEST_F(AccessTokensTest, ATokenWithAnExpiryIsRefused) {
  permit::Token expiring = token("ops", Right::operate);
  expiring.expires_at_ms = 1;
  EXPECT_NE(outcome_of(keeper.add(expiring)).find("cannot expire"), std::string::npos);
  EXPECT_TRUE(service.view()->access.empty());
}

TEST_F(AccessTokensTest, ATokenThatMakesNoSenseHarmsNoOther) {
  service.world.apply(container::GrantAccess{.name = "odd", .fields = {{"grants", "king"}}});
  EXPECT_EQ(outcome_of(keeper.add(token("ops", Right::operate))), "");
  EXPECT_EQ(book.tokens()->size(), 1u);
}

}  // namespace
}  // namespace drivers
