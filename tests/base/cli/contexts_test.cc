#include "base/cli/client/contexts.h"

#include <gtest/gtest.h>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/client_flags.h"

namespace app::contexts_test {

using Texts = std::map<std::string, std::string>;

struct ContextsTest : testing::Test {
  core::Result<Flags> resolve(const Texts& given, const Texts& variables = {}) const {
    const auto environment = [&](const std::string& name) {
      return variables.contains(name) ? std::optional(variables.at(name)) : std::nullopt;
    };
    return flags_with_context(command, given, environment, [this] { return saved; });
  }

  std::string text(const char* flag, const Texts& given, const Texts& variables = {}) const {
    return resolve(given, variables).value().text(flag);
  }

  CommandSpec command{"node ls", "", {}, api_flags(), "", {}};
  SavedContexts saved{"prod",
                      {{"prod",
                        {{"api", "ssh://a,https://b:443"},
                         {"api-token-file", "/api.token"},
                         {"api-tls-ca", "/api.pem"},
                         {"admin-endpoint", "https://s:9090"},
                         {"stream-token-file", "/stream.token"}}},
                       {"test", {{"api", "ssh://t"}}}}};
};

TEST_F(ContextsTest, TheFlagWinsOverTheVariableWhichWinsOverTheFile) {
  EXPECT_EQ(text("api", {}), "ssh://a,https://b:443");
  EXPECT_EQ(text("api", {}, {{"CLOUDULER_CONTEXT", "test"}}), "ssh://t");
  EXPECT_EQ(text("api", {{"context", "test"}}, {{"CLOUDULER_CONTEXT", "prod"}}), "ssh://t");
}

TEST_F(ContextsTest, WithoutASelectionNothingApplies) {
  EXPECT_FALSE(resolve({{"context", "none"}})->is_set("api"));
  saved.current.clear();
  EXPECT_FALSE(resolve({})->is_set("api"));
  EXPECT_EQ(text("token-file", {{"api", "ssh://a"}}), "");
}

TEST_F(ContextsTest, AnUnknownOrEmptyNameIsAnError) {
  EXPECT_FALSE(resolve({{"context", "typo"}}));
  EXPECT_FALSE(resolve({{"context", ""}}));
}

TEST_F(ContextsTest, OnlyItsOwnAddressesGetItsCredentials) {
  EXPECT_EQ(text("token-file", {{"api", "https://b/"}}), "/api.token");
  for (const char* other : {"ssh://root@a", "ssh://a:2222", "http://b:443", "https://b/other",
                            "ssh://a,ssh://t", "https://s:9090"}) {
    const Flags flags = resolve({{"api", other}, {"context", "prod"}}).value();
    EXPECT_EQ(flags.text("token-file") + flags.text("tls-ca") + flags.context.name, "") << other;
  }
}

TEST_F(ContextsTest, VariablesWinUnlessTheContextIsTyped) {
  const Texts variables{{"CLOUDULER_API", "http://x"}, {"CLOUDULER_TOKEN_FILE", "/x.token"}};
  EXPECT_EQ(text("api", {}, variables), "http://x");
  EXPECT_EQ(text("token-file", {}, {{"CLOUDULER_TOKEN_FILE", "/x.token"}}), "/x.token");
  EXPECT_EQ(text("api", {{"context", "prod"}}, variables), "ssh://a,https://b:443");
  EXPECT_EQ(text("token-file", {{"context", "prod"}}, variables), "/api.token");
  EXPECT_EQ(text("token-file", {{"context", "prod"}, {"token-file", "/own"}}), "/own");
}

TEST_F(ContextsTest, ACommandForBothServicesGetsTheValuesOfOne) {
  command.flags = admin_flags({api_flags().front()});
  command.path = "status";
  EXPECT_EQ(resolve({})->either("api", "admin-endpoint"), "api");
  EXPECT_EQ(text("token-file", {{"admin-endpoint", "https://s:9090"}}), "/stream.token");
  command.path = "token ls";
  EXPECT_EQ(resolve({})->either("api", "admin-endpoint"), "admin-endpoint");
  EXPECT_EQ(text("tls-ca", {}), "");
  EXPECT_EQ(resolve({{"context", "test"}})->either("api", "admin-endpoint"), "api");
}

TEST_F(ContextsTest, AMissingAddressDoesNotFallBackToThisMachine) {
  command.flags = with_endpoint({});
  EXPECT_FALSE(require_address(resolve({}).value(), "endpoint"));
  EXPECT_TRUE(require_address(resolve({{"endpoint", "http://x"}}).value(), "endpoint"));
}

TEST_F(ContextsTest, ACommandWithoutTheFlagNeverReadsTheFile) {
  command.flags = {{"tls-ca", "FILE", "", ""}};
  const auto unreadable = []() -> core::Result<SavedContexts> {
    return core::fail(core::Errc::invalid, "unreadable");
  };
  const auto prod = [](const std::string&) { return std::optional<std::string>("prod"); };
  EXPECT_EQ(flags_with_context(command, {}, prod, unreadable).value().context.name, "");
}

TEST_F(ContextsTest, CredentialsLimitRedirectsToItsAddresses) {
  const AppliedContext context = resolve({})->context;
  EXPECT_TRUE(check_context_has(context, "https://b:443/v1/nodes"));
  for (const char* other : {"https://b:4430/", "http://b:443/", "https://s:9090/", "b:443"}) {
    EXPECT_FALSE(check_context_has(context, other)) << other;
  }
  EXPECT_TRUE(check_context_has(resolve({{"context", "test"}})->context, "https://x:443/"));
}

}  // namespace app::contexts_test
