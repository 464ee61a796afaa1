#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "containers/model/state/features.h"
#include "containers/model/state/format.h"
#include "containers/service/api/deploy_request.h"

namespace drivers {
namespace {

using testing::Contains;
using testing::HasSubstr;

class DeployOptionsTest : public testing::Test {
 protected:
  DeployOptionsTest() { state.cluster.format_level = container::feature::kOperations.level; }

  core::Result<DeployRequest> read(const std::string& compose, ApiJson body = ApiJson::object()) {
    body["compose"] = compose;
    TRY(const auto asked, core::read_request<api::Deploy>(body));
    return read_deploy_request(state, "shop", asked, container::SecretBox("key"), &diagnostics);
  }

  container::State state;
  ApiJson diagnostics = ApiJson::array();
};

TEST_F(DeployOptionsTest, ARequestWithoutAnImageIdKeepsTheDeployedOne) {
  const std::string file = "services: {app: {build: .}}";
  const std::string id = "sha256:" + std::string(64, 'a');
  EXPECT_FALSE(read(file).has_value());
  EXPECT_TRUE(read(file, {{"unbuilt", ApiJson::array({"app"})}}).has_value());
  const auto built = read(file, {{"image_ids", {{"app", id}}}});
  ASSERT_TRUE(built.has_value());
  container::StackRow row;
  row.spec = built->command.spec;
  state.stacks.emplace("shop", row);
  const auto again = read(file);
  ASSERT_TRUE(again.has_value());
  EXPECT_EQ(again->command.spec.services.at("app").image_id, id);
}

TEST_F(DeployOptionsTest, UpdateOptionsAreDroppedWithAWarningBeforeTheUpgradeIsFinal) {
  state.cluster.format_level = container::feature::kOperations.level - 1;
  const auto request = read("services: {app: {image: x, deploy: {update_config: {delay: 1s}}}}");
  ASSERT_TRUE(request.has_value());
  EXPECT_LT(format_of(container::Command(request->command)), container::feature::kOperations.level);
  EXPECT_THAT(request->warnings, Contains(HasSubstr("finalize-upgrade")));
}

TEST_F(DeployOptionsTest, ErrorsAndWarningsOfTheParserAreAlsoReturnedAsFields) {
  const auto refused = read("services:\n  app: {image: x, prots: []}");
  ASSERT_FALSE(refused.has_value());
  const auto accepted = read("version: '3'\nservices: {app: {image: x}}");
  ASSERT_TRUE(accepted.has_value());
  ASSERT_EQ(diagnostics.size(), 2U);
  EXPECT_EQ(diagnostics[0]["severity"], "error");
  EXPECT_EQ(diagnostics[0]["line"], 2);
  EXPECT_EQ(diagnostics[0]["path"], "services.app.prots");
  EXPECT_EQ(diagnostics[0]["formatted"], refused.error().context);
  EXPECT_EQ(diagnostics[1]["severity"], "warning");
  EXPECT_EQ(diagnostics[1]["formatted"], accepted->warnings.at(0));
}

TEST_F(DeployOptionsTest, AHostPortOverrulesStartFirstWithAWarning) {
  const auto request = read(
      "services: {app: {image: x, ports: ['80:80'],"
      " deploy: {update_config: {order: start-first}}}}");
  ASSERT_TRUE(request.has_value());
  EXPECT_THAT(request->warnings, Contains(HasSubstr("publishes port 80/tcp in host mode")));
}

}  // namespace
}  // namespace drivers
