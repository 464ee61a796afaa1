#include "containers/model/reconcile/labels.h"

#include <gtest/gtest.h>

namespace container {
namespace {

TEST(RunLabelsTest, AContainerTellsWhoseItIs) {
  const container::Run run{{"shop", "web.api", 3}, 17};
  const RunLabels labels{.cluster = {5, 6},
                         .run = run,
                         .start = start_name(run, 0xabc),
                         .networks = {"shop_default", "front"},
                         .restarts = 3};
  EXPECT_EQ(labels.start, "shop.web.api.3-17-0000000000000abc");
  EXPECT_EQ(from_labels(to_labels(labels)), labels);
}

TEST(RunLabelsTest, AStartsNameTellsWhoseItIs) {
  const container::Run run{{"shop", "web-api", 3}, 17};
  EXPECT_EQ(run_of_start(start_name(run, 5)), run);
  for (const char* name : {"", "proof", "shop.web.3-17", "shop.web.3-x-0000000000000005"}) {
    EXPECT_FALSE(run_of_start(name)) << name;
  }
}

TEST(RunLabelsTest, WhatMakesNoSenseIsOfNobody) {
  Texts texts =
      to_labels({.cluster = {5, 6}, .run = {{"a", "b", 1}, 2}, .start = "", .networks = {}});
  texts["io.clouduler.epoch"] = "2x";
  texts.erase("io.clouduler.slot");
  EXPECT_EQ(from_labels(texts).run, (container::Run{{"a", "b", 0}, 0}));
}

}  // namespace
}  // namespace container
