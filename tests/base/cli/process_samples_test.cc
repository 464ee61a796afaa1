#include "base/cli/server/process_samples.h"

#include <gtest/gtest.h>

namespace app {
namespace {

TEST(ProcessSamplesTest, FieldsAreTheSameWhoeverTheParentIs) {
  EXPECT_EQ(stat_fields("42 (clouduler) S 1 42 7"), (std::vector<double>{0, 1, 42, 7}));
  EXPECT_EQ(stat_fields("42 (a) b) (c) S 4711 42 7\n"), (std::vector<double>{0, 4711, 42, 7}));
}

TEST(ProcessSamplesTest, WhatIsNoStatHasNoFields) {
  EXPECT_TRUE(stat_fields("").empty());
  EXPECT_TRUE(stat_fields("42 (clouduler)").empty());
}

}  // namespace
}  // namespace app
