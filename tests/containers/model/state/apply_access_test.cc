#include <gtest/gtest.h>

#include <string>

#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using cmdlog::Verdict;

const Texts kFields{{"grants", "operator\n"}, {"sha-256", "abc"}};

TEST(ApplyAccessTest, ATokenIsMadeOnceAndTakenBack) {
  tests::ContainerWorld world;
  const GrantAccess made{.name = "ops", .fields = kFields, .at_ms = 5};
  EXPECT_EQ(world.run(made).verdict, Verdict::applied);
  EXPECT_EQ(world.state().access.at("ops").fields, kFields);
  EXPECT_EQ(world.state().events.back().what, "access-granted");
  EXPECT_EQ(world.run(made).verdict, Verdict::redundant);
  EXPECT_EQ(world.run(GrantAccess{.name = "ops", .fields = {{"grants", "admin\n"}}}).verdict,
            Verdict::exists);

  EXPECT_EQ(world.run(RevokeAccess{.name = "ops"}).verdict, Verdict::applied);
  EXPECT_TRUE(world.state().access.empty());
  EXPECT_EQ(world.run(RevokeAccess{.name = "ops"}).verdict, Verdict::not_found);
}

TEST(ApplyAccessTest, WhatNobodyCouldKeepIsRefused) {
  tests::ContainerWorld world;
  const auto grant = [&](const std::string& name, const Texts& fields) {
    return world.run(GrantAccess{.name = name, .fields = fields}).verdict;
  };
  EXPECT_EQ(grant("", kFields), Verdict::invalid);
  EXPECT_EQ(grant(std::string(65, 'a'), kFields), Verdict::invalid);
  EXPECT_EQ(grant("a", {}), Verdict::invalid);
  EXPECT_EQ(grant("a", {{"grants", std::string(9'000, 'x')}}), Verdict::invalid);
  for (int i = 0; i < 1000; ++i) EXPECT_EQ(grant(std::to_string(i), kFields), Verdict::applied);
  EXPECT_EQ(grant("one more", kFields), Verdict::invalid);
}

}  // namespace
}  // namespace container
