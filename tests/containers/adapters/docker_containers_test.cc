#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "containers/service/modules/logs/log_texts.h"
#include "tests/containers/adapters/engine_twins.h"

// Behavior of the Docker adapter that the simulated engine does not share.

namespace {
namespace docker_containers_test {

using core::Errc;
using ports::ContainerConfig;
using tests::DockerTwin;
using tests::Does;
using State = ports::ContainerSeen::State;

TEST(DockerEngineTest, AnEngineThatIsNotThereIsUnavailable) {
  tests::RealPlace place;
  adapters::DockerEngine engine(place.executor(), "/nowhere/docker.sock");
  const auto listed = place.run(engine.list("a", "b"));
  EXPECT_EQ(listed.error().code, Errc::unavailable);
  EXPECT_THAT(listed.error().context, testing::HasSubstr("/nowhere/docker.sock"));
}

TEST(DockerEngineTest, WhatAContainerWroteIsRead) {
  DockerTwin docker;
  ContainerConfig config;
  docker.make(Does::sleep, config);
  const auto id = docker.here.run(docker.docker.create(config));
  ASSERT_TRUE(id) << id.error().context;
  ASSERT_TRUE(docker.here.run(docker.docker.start(*id)));
  std::string text;
  while (text.empty())
    text = docker.here.run(drivers::read_log_text(docker.docker, *id, 10)).value();
  EXPECT_EQ(text, "ready\n");
  EXPECT_TRUE(docker.here.run(docker.docker.remove(*id)));
}

// Tearing down the network delays the list. A missed exit blocks wait() until the test times out.
TEST(DockerEngineTest, EventsAloneAreEnoughToSeeAnExitInTheList) {
  DockerTwin docker;
  ContainerConfig config;
  docker.make(Does::end_with_3, config);
  config.labels = {{"exit", "listed"}};
  config.network_mode = "bridge";
  const auto id = docker.here.run(docker.docker.create(config));
  ASSERT_TRUE(id) << id.error().context;
  ASSERT_TRUE(docker.here.run(docker.docker.start(*id)));
  while (docker.here.run(docker.docker.list("exit", "listed")).value().at(0).state !=
         State::exited) {
    ASSERT_TRUE(docker.here.run(docker.docker.wait("exit", "listed")));
  }
  EXPECT_TRUE(docker.here.run(docker.docker.remove(*id)));
}

}  // namespace docker_containers_test
}  // namespace
