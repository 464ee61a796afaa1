#include "containers/model/compose/compose.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "containers/model/compose/limits.h"
#include "containers/model/network/name_views.h"

namespace container::compose {
namespace {

/// Beside the file lie `small`, `large` and nothing else.
core::Result<NearbyFile> nearby(const std::string& path) {
  if (path == "small") return NearbyFile{"small", false};
  if (path == "doubling") {
    std::string lines = "A0=" + std::string(1000, 'a') + "\n";
    for (int i = 1; i < 100; ++i) {
      const std::string last = "$A" + std::to_string(i > 10 ? 10 : i - 1);
      lines += "A" + std::to_string(i) + "=" + last + last + "\n";
    }
    return NearbyFile{lines, false};
  }
  if (path == "large_env") return NearbyFile{"A=" + std::string(500'000, 'x') + "\n", false};
  if (path == "large") return NearbyFile{std::string(kMostFileBytes / 2 + 1, 'x'), false};
  return core::fail(core::Errc::not_found, "there is no such file");
}

ParsedStack parse(const std::string& text, const Texts& variables = {}) {
  return parse_compose(text, variables, nearby);
}

std::string first_of(const ParsedStack& parsed) {
  return parsed.messages.empty() ? "" : text_of(parsed.messages.front());
}

std::string repeated(const std::string& text, std::size_t times) {
  std::string whole;
  for (std::size_t i = 0; i < times; ++i) whole += text;
  return whole;
}

const std::string kService = "services:\n  a:\n    image: busybox\n";

TEST(ComposeTest, AFileOfAnotherSystemMeansTheSame) {
  const ParsedStack plain = parse(kService + "    command: |\n      a\n      b\n");
  EXPECT_EQ(plain.messages, std::vector<Message>{});
  const ParsedStack other = parse(
      "\xEF\xBB\xBFservices:\r\n  a:\r\n    image: busybox\r\n    command: |\r\n      a\r\n      "
      "b\r\n");
  EXPECT_EQ(other.messages, std::vector<Message>{});
  EXPECT_EQ(other.spec, plain.spec);
  EXPECT_EQ(parse("services:\t# x\n  a:\t\n    image:\tbusybox\t\n").messages,
            std::vector<Message>{});
}

TEST(ComposeTest, WhatIsNoTextIsRefusedWhereItStands) {
  EXPECT_EQ(first_of(parse(kService + "    user: \"\xff\"\n")),
            "4:12: error: the file is not valid UTF-8");
  EXPECT_EQ(first_of(parse(kService + std::string("    user: \0\n", 12))),
            "4:11: error: control character 0x00 is not allowed");
  EXPECT_EQ(first_of(parse(kService + "# \xed\xa0\x80\n")),
            "4:3: error: the file is not valid UTF-8");
}

// Rule Q45.
TEST(ComposeTest, NothingIsTakenFromTheEnvironmentOfTheProcess) {
  const ParsedStack parsed =
      parse(kService + "    environment: {A: \"$PATH\", PATH: }\n", {{"HOME", "/given"}});
  EXPECT_EQ(first_of(parsed),
            "4:22: warning: services.a.environment.A: variable PATH is not set, so an empty string "
            "is used");
  EXPECT_EQ(parsed.spec.services.at("a").environment, (Texts{{"A", ""}}));
}

TEST(ComposeTest, TheVariablesThatWereUsedAreTold) {
  const ParsedStack parsed =
      parse(kService + "    environment: [\"A=$ONE\", TWO, \"B=${THREE:-3}\"]\n",
            {{"ONE", "1"}, {"TWO", "2"}, {"FOUR", "4"}});
  EXPECT_EQ(parsed.variables, (Texts{{"ONE", "1"}, {"TWO", "2"}}));
  EXPECT_EQ(parsed.spec.services.at("a").environment,
            (Texts{{"A", "1"}, {"B", "3"}, {"TWO", "2"}}));
}

// Rule Q13.
TEST(ComposeTest, FilesTravelUpToALimitForTheWholeStack) {
  const auto mounting = [](const std::string& one, const std::string& other) {
    return parse(kService + "    volumes: [\"./" + one + ":/1:ro\", \"./" + other + ":/2:ro\"]\n");
  };
  EXPECT_EQ(first_of(mounting("large", "small")), "");
  EXPECT_EQ(first_of(mounting("large", "large")),
            "4:32: error: services.a.volumes[1]: the files uploaded with the stack exceed the "
            "total limit of 1048576 bytes when \"./large\" is added");
}

// Rule Q45, as are those that follow.
TEST(ComposeLimitsTest, AFileThatIsTooLongIsNotLookedAt) {
  EXPECT_EQ(first_of(parse(std::string(kMostText + 1, '['))),
            "error: the file exceeds the limit of 1048576 bytes: shorten or split it");
  EXPECT_FALSE(parse(kService + std::string(kMostText - kService.size(), '\n')).has_errors());
}

TEST(ComposeLimitsTest, DepthEndsWhetherItIsWrittenOrComesByAliases) {
  const auto nested = [](std::size_t depth) {
    return "x-a: " + repeated("[", depth) + repeated("]", depth) + "\n" + kService;
  };
  EXPECT_FALSE(parse(nested(kMostDepth - 1)).has_errors());
  EXPECT_EQ(first_of(parse(nested(kMostDepth))),
            "1:69: error: lists and maps are nested more than 64 levels deep");
  std::string chain = "x-0: &a0 []\n";
  for (int i = 1; i < 80; ++i) {
    chain += "x-" + std::to_string(i) + ": &a" + std::to_string(i) + " [*a" +
             std::to_string(i - 1) + "]\n";
  }
  EXPECT_TRUE(first_of(parse(chain + kService))
                  .ends_with("lists and maps are nested more than 64 levels deep"));
}

TEST(ComposeLimitsTest, AliasesOfAliasesDoNotMultiplyWithoutEnd) {
  std::string values = "x-0: &a0 [a, a, a, a, a, a, a, a, a, a]\n";
  std::string texts = "x-0: &a0 [" + std::string(100'000, 'a') + "]\n";
  for (int i = 1; i < 10; ++i) {
    const std::string alias = "*a" + std::to_string(i - 1);
    const std::string line = "x-" + std::to_string(i) + ": &a" + std::to_string(i) + " [" +
                             repeated(alias + ", ", 9) + alias + "]\n";
    values += line;
    texts += line;
  }
  EXPECT_TRUE(first_of(parse(values + kService))
                  .ends_with("more than 100000 values after YAML aliases are expanded"));
  EXPECT_TRUE(first_of(parse(texts + kService))
                  .ends_with("exceeds 8388608 bytes after YAML aliases are expanded"));
}

TEST(ComposeLimitsTest, VariablesDoNotMultiplyWithoutEnd) {
  const Texts variables{{"A", std::string(100'000, 'a')}};
  EXPECT_EQ(
      first_of(parse(kService + "    user: \"" + repeated("$A", 20) + "\"\n", variables)),
      "4:11: error: services.a.user: the value exceeds 1048576 bytes after variable substitution");
  EXPECT_EQ(
      first_of(parse(kService + "    command: [" + repeated("$A, ", 100) + "x]\n", variables)),
      "4:347: error: services.a.command[83]: the file exceeds 8388608 bytes after variables and "
      "env files are expanded");
  EXPECT_TRUE(
      first_of(parse(kService + "    environment: [A" + repeated(", A", 100) + "]\n", variables))
          .ends_with("exceeds 8388608 bytes after variables and env files are expanded"));
  EXPECT_EQ(first_of(parse(kService + "    user: \"" + repeated("${B:-", 50) + repeated("}", 50) +
                           "\"\n")),
            "4:11: error: services.a.user: variable defaults are nested more than 32 levels deep");
}

TEST(ComposeLimitsTest, EnvFilesDoNotMultiplyWithoutEnd) {
  EXPECT_EQ(first_of(parse(kService + "    env_file: doubling\n")),
            "4:15: error: services.a.env_file: doubling, line 12: the value exceeds 1048576 bytes "
            "after variable substitution");
  std::string many = kService + "    env_file: [large_env";
  EXPECT_TRUE(first_of(parse(many + repeated(", large_env", 20) + "]\n"))
                  .ends_with("exceeds 8388608 bytes after variables and env files are expanded"));
}

TEST(ComposeLimitsTest, WhatIsWrongAThousandTimesIsSaidAHundredTimes) {
  std::string text = kService;
  for (int i = 0; i < 1000; ++i) text += "    key_" + std::to_string(i) + ": 1\n";
  EXPECT_EQ(parse(text).messages.size(), kMostMessages);
}

TEST(ComposeNetworkTest, AnAliasProducesAWarningExactlyIfTheDnsServerLeavesItOut) {
  const std::string part(63, 'a');
  const std::string longest = repeated(part + ".", 3) + std::string(55, 'b');
  int invalid = 0;
  for (const std::string& alias :
       Words{"www", "A_b-1.example.com", "a.", part, longest, longest + ".", longest + "b",
             part + "a", "", ".", ".a", "a..b", "a..", "a b", "*.a", "a/b", "\xc3\xa4"}) {
    ParsedStack parsed =
        parse("services: {web: {image: a, networks: {default: {aliases: ['" + alias + "']}}}}");
    ASSERT_FALSE(parsed.has_errors()) << first_of(parsed);
    EXPECT_FALSE(std::exchange(parsed.spec.networks.at("default").is_cluster, true));
    const bool resolves = service_names(parsed.spec, {"shop", "web"}, "shop_default").size() == 3;
    EXPECT_EQ(parsed.messages.empty(), resolves) << alias;
    if (!resolves) ++invalid;
  }
  EXPECT_EQ(invalid, 11);
}

TEST(ComposeNetworkTest, NoEndpointModeIsAnError) {
  for (const std::string value : {"round-robin", "", "1", "[dnsrr]", "{a: b}"}) {
    const ParsedStack parsed = parse(
        "services: {web: {image: a, restart: always, deploy: {endpoint_mode: " + value + " }}}");
    ASSERT_EQ(parsed.messages.size(), 1u) << value;
    EXPECT_FALSE(parsed.has_errors()) << value;
    EXPECT_EQ(parsed.messages[0].applies_to, AppliesTo::any_network) << value;
    EXPECT_TRUE(first_of(parsed).ends_with("must be vip or dnsrr")) << first_of(parsed);
    EXPECT_FALSE(parsed.spec.services.at("web").is_dns_round_robin) << value;
  }
}

TEST(ComposeNetworkTest, TheReplicaWarningIsUnconditionalIfThePortCannotBeAnIngressPort) {
  const auto applies_to = [](const std::string& keys) {
    // A warning about the service as a whole comes before that about its ports.
    return parse("services: {web: {image: a, scale: 2, " + keys + "}}").messages.back().applies_to;
  };
  EXPECT_EQ(applies_to("ports: ['80:80', '0.0.0.0:81:81', '127.0.0.1::82']"),
            AppliesTo::host_ports);
  for (const char* keys : {"ports: ['80:80', '127.0.0.1:81:81']", "ports: ['80:80/sctp']",
                           "ports: [{target: 80, published: 80, mode: host}]",
                           "ports: ['80:80'], network_mode: bridge"}) {
    EXPECT_EQ(applies_to(keys), AppliesTo::any_network) << keys;
  }
}

}  // namespace
}  // namespace container::compose
