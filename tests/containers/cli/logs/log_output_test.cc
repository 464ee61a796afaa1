#include <gtest/gtest.h>

#include "containers/cli/commands.h"
#include "containers/cli/logs/log_formatter.h"
#include "containers/cli/stats/stats_tables.h"
#include "tests/containers/model/health/instances.h"

namespace app::log_output_test {
namespace {

TEST(LogFormatterTest, PiecesAreJoinedUnlessAnotherLineComesBetween) {
  LogFormatter formatter({.has_prefix = true});
  std::string text = formatter.format({"T", "s.web.10", "a", "stdout", "one ", true});
  text += formatter.format({"T", "s.web.10", "a", "stdout", "line ", true});
  text += formatter.format({"T", "s.web.2", "b", "stdout", "other"});
  text += formatter.format({"T", "s.web.10", "a", "stdout", "rest", true});
  text += formatter.finish();
  EXPECT_EQ(text, "s.web.10@a | one line \ns.web.2@b  | other\ns.web.10@a | rest\n");
}

TEST(StatsTablesTest, UnknownValuesAreDashesAndWarningsFollow) {
  const auto response = ApiJson::parse(R"({"warnings":["w"],"instances":[
    {"id":"s.a.1","node":"a","cpu_percent":12.5,"memory_bytes":1572864,
     "memory_limit_bytes":2147483648,"restarts":3},
    {"id":"s.a.2","node":null,"cpu_percent":null,"memory_bytes":null,
     "memory_limit_bytes":null,"restarts":null}]})");
  EXPECT_EQ(stack_stats_table({core::read_response<api::StackStats>(response).value(), response}),
            "id     node  cpu    memory  limit   restarts\n"
            "s.a.1  a     12.5%  1.5MiB  2.0GiB  3\n"
            "s.a.2  -     -      -       -       -\n"
            "warning: w\n");
}

TEST(StatsTablesTest, AHealthChecksOutputIsIndentedAndEscaped) {
  const auto response = ApiJson::parse(R"({"status":"unhealthy","failing_streak":2,"checks":[
    {"started_at":"T","exit_code":1,"output":"a\n\u001b[2J"}]})");
  EXPECT_EQ(health_text({core::read_response<api::InstanceHealth>(response).value(), response}),
            "status: unhealthy\nconsecutive failures: 2\n\nT exit status 1\n  a\n  \\x1b[2J\n");
}

TEST(InstanceTableTest, IdsAreShortAndFieldsOfLaterReleasesMayBeMissing) {
  api::InstanceList list{};
  list.instances = {
      tests::instance_in("s.a.1", "running",
                         R"({"container":"0123456789abcdef","image":"x@sha256:0123456789abcdef"})"),
      tests::instance_in("s.a.2", "pending", R"({"node":null})")};
  list.leaving = {tests::leaving_run("s.a.1", true)};
  EXPECT_EQ(instance_table(list),
            "id     node  state    restarts  age  image                  container     ports  why\n"
            "s.a.1  a     running  0         -    x@sha256:0123456789ab  0123456789ab  -      -\n"
            "s.a.2  -     pending  0         -    -                      -             -      -\n"
            "\ncontainers that are stopping:\n"
            "id     node  epoch  serving  safe_in  why\n"
            "s.a.1  a     1      yes      -        -\n");
}

}  // namespace
}  // namespace app::log_output_test
