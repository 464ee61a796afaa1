#include <memory>

#include "streams/model/features.h"
#include "streams/model/state/snapshot.h"
#include "tests/streams/model/state/apply_world.h"

namespace stream {
namespace {
namespace group_config_test {

GroupSettings session_of(const std::string& ms) {
  return {{"consumer.session.timeout.ms", ms}};
}

ConfigureGroup configure(std::string group, GroupSettings seen, GroupSettings wanted) {
  return {kOther, std::move(group), std::move(seen), std::move(wanted)};
}

class GroupConfigTest : public ApplyTest {
 protected:
  GroupConfigTest() { state.nodes.cluster.format_level = feature::kGroupConfigs.level; }

  std::vector<std::string> snapshot(std::size_t part_bytes) const {
    SnapshotWriter writer(std::make_shared<const View>(state), part_bytes);
    while (!writer.step(1)) {
    }
    return std::move(writer).finish();
  }
};

TEST_F(GroupConfigTest, AConfigurationChangesOnlyFromTheStateThatTheProposerSaw) {
  const GroupSettings first = session_of("50000");
  EXPECT_EQ(run(configure("g", {}, first)).verdict, Verdict::applied);
  EXPECT_EQ(refused(configure("g", {}, first)), Verdict::redundant);
  EXPECT_EQ(refused(configure("g", {}, session_of("60000"))), Verdict::changed_since);
  EXPECT_EQ(refused(configure("g", {}, {})), Verdict::changed_since) << "a stale view's no-op";
  EXPECT_EQ(*state.group_configs.find("g"), first);
  EXPECT_EQ(run(configure("g", first, {})).verdict, Verdict::applied);
  EXPECT_TRUE(state.group_configs.empty());
}

TEST_F(GroupConfigTest, AnOlderFormatLevelAndAnEndedIncarnationAreRefused) {
  EXPECT_EQ(refused(ConfigureGroup{kEnded, "g", {}, session_of("50000")}), Verdict::not_live);
  state.nodes.cluster.format_level = feature::kGroupConfigs.level - 1;
  EXPECT_EQ(refused(configure("g", {}, session_of("50000"))), Verdict::invalid);
}

TEST_F(GroupConfigTest, NamesAndSettingsHaveSizeLimits) {
  const GroupSettings small = session_of("50000");
  EXPECT_EQ(refused(configure("", {}, small)), Verdict::invalid);
  EXPECT_EQ(refused(configure(std::string(kMaxNameBytes + 1, 'g'), {}, small)), Verdict::invalid);
  GroupSettings large;
  for (const char* name : {"a", "b", "c", "d"}) {
    large[name] = std::string((kMaxGroupSettingsBytes / 4) - 1, 'x');
  }
  EXPECT_EQ(run(configure(std::string(kMaxNameBytes, 'g'), {}, large)).verdict, Verdict::applied);
  large["e"] = "";
  EXPECT_EQ(refused(configure("g", {}, large)), Verdict::invalid);
}

TEST_F(GroupConfigTest, AtTheLimitOnlyExistingConfigurationsChange) {
  const GroupSettings first = session_of("50000");
  for (std::size_t i = 0; i < kMaxConfiguredGroups; ++i) {
    ASSERT_EQ(run(configure(std::to_string(i), {}, first)).verdict, Verdict::applied);
  }
  EXPECT_EQ(refused(configure("new", {}, first)), Verdict::invalid);
  EXPECT_EQ(run(configure("0", first, session_of("60000"))).verdict, Verdict::applied);
  EXPECT_EQ(run(configure("1", first, {})).verdict, Verdict::applied);
  EXPECT_EQ(run(configure("new", {}, first)).verdict, Verdict::applied);
}

TEST_F(GroupConfigTest, ASnapshotKeepsConfigurationsAndDetectsAMissingPart) {
  for (const char* group : {"b", "a", "\xff not UTF-8"}) {
    ASSERT_TRUE(run(configure(group, {}, session_of("50000"))).holds());
  }
  std::vector<std::string> parts = snapshot(1);
  const auto decoded = decode_snapshot(parts);
  ASSERT_TRUE(decoded) << decoded.error().context;
  EXPECT_EQ(*decoded, state);
  parts.pop_back();
  const auto truncated = decode_snapshot(parts);
  ASSERT_FALSE(truncated);
  EXPECT_EQ(truncated.error().code, core::Errc::corrupt);
}

}  // namespace group_config_test
}  // namespace
}  // namespace stream
