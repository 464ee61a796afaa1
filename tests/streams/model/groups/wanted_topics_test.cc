#include "streams/model/groups/wanted_topics.h"

#include <gtest/gtest.h>

#include "streams/model/state/apply.h"
#include "tests/streams/support/founding.h"

namespace stream {
namespace {

class WantedTopicsTest : public testing::Test {
 protected:
  WantedTopicsTest() {
    run(tests::founding());
    run(cluster::RegisterNode{.node = core::NodeId{1}, .address = "http://h", .token = 5});
    for (const char* name : {"jobs/0", "jobs/1", "jobs-eu", "logs", "__groups/0"}) {
      run(CreateStream{.life = {core::NodeId{1}, core::Epoch{1}}, .name = name});
    }
  }
  void run(const Command& command) { EXPECT_TRUE(apply(view, command).holds()); }
  std::vector<std::string> matches(const TopicPattern& pattern) {
    return find_topics(view, {.patterns = {pattern}}).matches.at(pattern);
  }

  View view;
};

TEST_F(WantedTopicsTest, TopicsAreFoundByNameWithTheirPartitions) {
  const FoundTopics found = find_topics(view, {.names = {"jobs", "nothing"}});
  ASSERT_EQ(found.shapes.size(), 1U);
  EXPECT_EQ(found.shapes.at("jobs"), (TopicShape{*id_of_topic(view, "jobs"), 2}));
}

TEST_F(WantedTopicsTest, APatternMatchesWholeNamesOfWhatMayBeRead) {
  using Names = std::vector<std::string>;
  EXPECT_EQ(matches({"jobs", {""}}), Names{"jobs"});
  EXPECT_EQ(matches({"^jobs.*", {""}}), (Names{"jobs", "jobs-eu"}));
  EXPECT_EQ(matches({".*", {"jobs-", "l"}}), (Names{"jobs-eu", "logs"}));
  EXPECT_EQ(matches({".*", {}}), Names());
  EXPECT_EQ(find_topics(view, {.patterns = {{".*", {""}}}}).shapes.size(), 3U);
  EXPECT_TRUE(check_pattern("a(b|c)"));
  EXPECT_FALSE(check_pattern("a("));
}

}  // namespace
}  // namespace stream
