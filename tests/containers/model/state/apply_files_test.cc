#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/apply/check_stack.h"
#include "containers/model/state/files.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using cmdlog::Verdict;
using core::Index;
using core::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;
using tests::ContainerWorld;

const FileKey kMotd{false, "motd"};

/// `web.page` reads the cluster's config motd, `web.other` does not.
StackSpec reader() {
  ServiceSpec page = tests::service("page");
  page.files = {FileUse{.source = "text", .target = "/motd"}};
  StackSpec spec = tests::stack({page, tests::service("other")});
  spec.configs["text"].external = "motd";
  return spec;
}

PutFile put(const std::string& text, Index seen = {}) {
  return {.file = kMotd, .text = text, .seen = seen};
}

TEST(ContainerFilesTest, AChangeStartsAnewWhatReadsTheFileAndNothingElse) {
  ContainerWorld world;
  const Index first{world.apply(put("hello"))};
  world.deploy("web", reader());
  world.place("web.page.1", 1);
  const auto other = world.place("web.other.1", 2);
  const Index second{world.apply(put("good bye", first))};

  EXPECT_GT(second, first);
  EXPECT_EQ(world.row("web.page.1").node, NodeId{});
  EXPECT_EQ(world.run_of("web.other.1"), other);
  EXPECT_EQ(world.row("web.other.1").node, NodeId{2});
  EXPECT_EQ(world.state().files.at(kMotd).text, "good bye");
}

TEST(ContainerFilesTest, OfTwoWhoChangeAFileAtOnceTheLaterOneIsTold) {
  ContainerWorld world;
  const Index first{world.apply(put("a"))};
  EXPECT_EQ(world.run(put("b")).verdict, Verdict::exists);
  world.apply(put("b", first));
  EXPECT_EQ(world.run(put("c", first)).verdict, Verdict::changed_since);
  EXPECT_EQ(world.run(put("b", first)).verdict, Verdict::redundant);
  EXPECT_EQ(world.run({PutFile{.file = {true, "motd"}, .text = "x", .seen = first}}).verdict,
            Verdict::not_found);
}

TEST(ContainerFilesTest, WhatAStackReadsMustBeThereAndStays) {
  ContainerWorld world;
  const auto refused = check(world.state(), "web", reader());
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, HasSubstr("clouduler config create"));

  world.apply(put("hello"));
  world.deploy("web", reader());
  EXPECT_THAT(users_of(world.state(), kMotd), ElementsAre("web.page"));
  EXPECT_EQ(world.run(RemoveFile{.file = kMotd}).verdict, Verdict::invalid);
  world.apply(RemoveStack{.name = "web"});
  world.apply(RemoveFile{.file = kMotd});
  EXPECT_TRUE(world.state().files.empty());
}

TEST(ContainerFilesTest, WhatHasCompletedIsNotDoneAgainForANewText) {
  ContainerWorld world;
  const Index first{world.apply(put("a"))};
  world.deploy("web", reader());
  const auto run = world.place("web.page.1", 1);
  Seen seen;
  seen.state = RunState::completed;
  world.apply(ReportInstances{.life = world.life(1), .reports = {{run, seen}}});
  world.apply(put("b", first));
  EXPECT_TRUE(is_completed(world.row("web.page.1")));
  EXPECT_EQ(world.row("web.page.1").node, NodeId{1});
}

TEST(ContainerFilesTest, NamesAndSizesHaveTheirLimits) {
  ContainerWorld world;
  EXPECT_EQ(world.run(PutFile{.file = {false, "a/b"}, .text = "x"}).verdict, Verdict::invalid);
  EXPECT_EQ(world.run(PutFile{.file = {true, "a"}, .text = ""}).verdict, Verdict::invalid);
  EXPECT_EQ(world.run(put(std::string(kMostFileText + 1, 'x'))).verdict, Verdict::invalid);
  world.apply(put(std::string(kMostFileText, 'x')));
}

}  // namespace
}  // namespace container
