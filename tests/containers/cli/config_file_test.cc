#include "containers/cli/daemon/config_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace app {
namespace {

using Typed = std::map<std::string, std::string>;

Flags new_node_flags(const Typed& typed) {
  return {new_config_flags(), typed, [](const std::string&) { return std::nullopt; }};
}

core::Result<NodeConfig> written_config(const Typed& typed,
                                        const MachineDefaults& machine = {"host", "10.0.0.7"},
                                        const std::string& file = kSystemConfig) {
  TRY(const std::string text, new_config_text(new_node_flags(typed), machine, file));
  return parse_node_config(text, file);
}

TEST(ConfigFileTest, WithoutFlagsTheMachineGivesTheValues) {
  const NodeConfig config = written_config({}).value();
  EXPECT_EQ(config.name, "host");
  EXPECT_EQ(config.address.text(), "10.0.0.7:8421");
  EXPECT_EQ(config.data_dir, "/var/lib/clouduler-daemon");
  const NodeConfig alone = written_config({}, {"007", ""}, "/srv/a/node.yaml").value();
  EXPECT_EQ(alone.name, "007");
  EXPECT_EQ(alone.address.text(), "127.0.0.1:8421");
  EXPECT_EQ(alone.data_dir, "/srv/a/data");
}

TEST(ConfigFileTest, FlagValuesStayText) {
  const Typed typed{{"name", "no"},
                    {"address", "fd00::1"},
                    {"data-dir", "/srv/a: #b/"},
                    {"label", "zone=x\"\ndrives: {},ssd=true"}};
  const NodeConfig config = written_config(typed).value();
  EXPECT_EQ(config.name, "no");
  EXPECT_EQ(config.address.text(), "[fd00::1]:8421");
  EXPECT_EQ(config.data_dir, "/srv/a: #b");
  EXPECT_EQ(config.labels, (container::Texts{{"zone", "x\"\ndrives: {}"}, {"ssd", "true"}}));
  EXPECT_TRUE(check_flags_match(new_node_flags(typed), config, "f"));
}

TEST(ConfigFileTest, ABadValueIsNamed) {
  const auto error = [](const Typed& typed) { return written_config(typed).error().context; };
  EXPECT_THAT(error({{"name", "a b"}}),
              testing::HasSubstr(R"(flags: node.name: "a b" is not a valid node name)"));
  EXPECT_THAT(error({{"address", "0.0.0.0"}}), testing::HasSubstr("wildcard"));
  EXPECT_THAT(error({{"label", "zone"}}), testing::HasSubstr("--label zone: must be NAME=VALUE"));
  EXPECT_THAT(written_config({}, {"(none)", ""}).error().context,
              testing::HasSubstr("choose a name with --name"));
}

TEST(ConfigFileTest, AFlagThatContradictsTheFileIsRefused) {
  const NodeConfig config = written_config({}).value();
  EXPECT_TRUE(check_flags_match(new_node_flags({}), config, "f"));
  for (const char* flag : {"name", "address", "data-dir", "label"}) {
    EXPECT_FALSE(check_flags_match(new_node_flags({{flag, "a=b"}}), config, "f")) << flag;
  }
}

}  // namespace
}  // namespace app
