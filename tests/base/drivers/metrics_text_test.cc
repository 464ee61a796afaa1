#include "base/drivers/metrics_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace drivers {
namespace {

using testing::HasSubstr;

std::string shown(std::string label) {
  Sample sample;
  sample.name = "lag";
  sample.help = "Lag.";
  sample.kind = Sample::Kind::gauge;
  sample.labels = {{"group", std::move(label)}};
  return metrics_text({sample});
}

// Prometheus drops all that a node says if one label is no text.
TEST(MetricsTextTest, LabelsAreTextWhateverOthersChose) {
  EXPECT_THAT(shown("caf\xc3\xa9 \"a\\b\""), HasSubstr("{group=\"caf\xc3\xa9 \\\"a\\\\b\\\"\"}"));
  EXPECT_THAT(shown("caf\xe9"), HasSubstr(R"({group="caf\\xe9"})"));
  EXPECT_THAT(shown(std::string("a\nb\0c\x7f", 6)), HasSubstr(R"({group="a\\x0ab\\x00c\\x7f"})"));
}

}  // namespace
}  // namespace drivers
