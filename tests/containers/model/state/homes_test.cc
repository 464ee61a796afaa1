#include "containers/model/placement/homes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/spec/parts.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using core::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;

ServiceSpec with(const std::string& name, MountKind kind, const std::string& source,
                 bool read_only = false) {
  ServiceSpec spec = tests::service(name);
  spec.mounts.push_back({.kind = kind,
                         .source = source,
                         .path = "",
                         .target = "/data",
                         .read_only = read_only,
                         .content = ""});
  return spec;
}

/// shop.db has filled its volume `data` on the second node.
class HomesTest : public testing::Test {
 protected:
  HomesTest() {
    world_.upgrade();
    world_.deploy("shop", stack_of("db"));
    world_.place("shop.db.1", 2);
  }

  static StackSpec stack_of(const std::string& service, const std::string& docker_name = "") {
    StackSpec spec = tests::stack({with(service, MountKind::volume, "data")});
    spec.volumes["data"].name = docker_name;
    return spec;
  }

  tests::ContainerWorld world_;
};

TEST_F(HomesTest, AServiceThatIsRenamedStaysWithItsVolume) {  // Q13
  EXPECT_TRUE(home_warnings(world_.state(), "shop", stack_of("pg")).empty());
  world_.deploy("shop", stack_of("pg"));
  EXPECT_FALSE(world_.run(world_.placing("shop.pg.1", 1)).holds());
  EXPECT_TRUE(world_.run(world_.placing("shop.pg.1", 2)).holds());
}

TEST_F(HomesTest, AnotherStackComesToAVolumeOnlyIfItNamesIt) {  // Q13
  EXPECT_TRUE(inherited_homes(world_.state(), "other", stack_of("db")).empty());
  EXPECT_EQ(inherited_homes(world_.state(), "other", stack_of("dump", "shop_data")),
            (std::map<InstanceKey, NodeId>{{{"other", "dump", 1}, NodeId{2}}}));
}

TEST_F(HomesTest, WhoIsToldToRunElsewhereInheritsNothing) {
  StackSpec spec = stack_of("pg");
  spec.services.at("pg").constraints = {{.key = "node.id", .value = "3"}};
  EXPECT_TRUE(inherited_homes(world_.state(), "shop", spec).empty());
}

TEST_F(HomesTest, WhatARemovedStackHasLeftUnderAnotherNameIsPointedOut) {  // Q13
  // With volume rows the new service finds the volume, and needs no warning.
  world_ = tests::ContainerWorld();
  world_.upgrade(feature::kVolumeRows.level - 1);
  world_.deploy("shop", stack_of("db"));
  world_.place("shop.db.1", 2);
  world_.apply(RemoveStack{.name = "shop"});
  EXPECT_TRUE(home_warnings(world_.state(), "shop", stack_of("db")).empty());
  EXPECT_THAT(home_warnings(world_.state(), "shop", stack_of("pg")),
              ElementsAre(HasSubstr("shop.db left volumes on node b, and pg may start")));
}

TEST(TiesTest, OnlyAPathThatIsWrittenToAndIsNotTheMachinesOwnTies) {  // Q13, Q44
  EXPECT_TRUE(is_tied(with("a", MountKind::bind, "/srv/data")));
  EXPECT_FALSE(is_tied(with("a", MountKind::bind, "/srv/data", true)));
  EXPECT_FALSE(is_tied(with("a", MountKind::bind, "/var/run/docker.sock")));
  EXPECT_FALSE(is_tied(with("a", MountKind::drive, "shared")));
}

}  // namespace
}  // namespace container
