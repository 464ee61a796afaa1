#include <gmock/gmock.h>

#include "containers/cli/releases/dry_run_text.h"
#include "containers/cli/releases/release_wait.h"

namespace app {
namespace {
namespace release_output_test {

/// The text for a service with two instances, with these fields changed.
std::string line_for(const char* fields) {
  ApiJson service = ApiJson::parse(R"({"name": "web", "action": "unchanged", "instances_before": 2,
      "instances_after": 2, "settings": [], "restarts": [], "failed": [], "order": null,
      "stop_first_reason": null, "parallelism": null, "unbuilt": false})");
  service.update(ApiJson::parse(fields));
  api::DeployResult response{.name = "s", .warnings = {}};
  response.forecast.services = {core::read_response<api::ServiceForecast>(service).value()};
  const std::string text = dry_run_text(response);
  return text.substr(0, text.find('\n'));
}

TEST(DryRunTextTest, EachActionHasALine) {
  EXPECT_EQ(line_for("{}"), "s.web: unchanged");
  EXPECT_EQ(line_for(R"({"unbuilt": true})"), "s.web: restarts if its image changes");
  EXPECT_EQ(line_for(R"({"action": "removed"})"), "s.web: removed, with 2 instances");
  EXPECT_EQ(line_for(R"({"action": "scaled", "instances_after": 1})"),
            "s.web: scaled from 2 to 1 instance");
  EXPECT_EQ(line_for(R"({"action": "updated", "settings": ["restart"]})"),
            "s.web: updated without a restart; changed: restart");
  EXPECT_EQ(line_for(R"({"action": "restarted", "restarts": ["s.web.2"], "failed": ["s.web.2"]})"),
            "s.web: retries the failed s.web.2");
  EXPECT_EQ(line_for(R"({"action": "restarted", "restarts": ["s.web.1", "s.web.2"],
                "order": "stop-first", "stop_first_reason": "it writes to /d", "parallelism": 1})"),
            "s.web: restarts s.web.1, s.web.2 (stop-first because it writes to /d, 1 at a time)");
}

TEST(ReleaseWaitTest, AServiceSelectsOnlyItsOwnInstances) {
  const InstanceWait wait = wait_for_change("s.web", 20, {});
  EXPECT_EQ(wait.stack, "s");
  EXPECT_TRUE(wait.is_selected("s.web.1"));
  EXPECT_FALSE(wait.is_selected("s.web.x.1"));
  EXPECT_FALSE(wait_for_change("s", 20, {}).is_selected);
}

}  // namespace release_output_test
}  // namespace
}  // namespace app
