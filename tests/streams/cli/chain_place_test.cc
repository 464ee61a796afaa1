#include "streams/cli/server/chain_place.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "base/adapters/clock/asio_timers.h"

namespace app {
namespace {

TEST(ChainPlaceTest, ADirectoryIsNamedSoThatAnotherNodeFindsIt) {
  EXPECT_EQ(chain_url("/mnt/wal"), "chain+file:///mnt/wal");
  EXPECT_EQ(chain_url("wal"), "chain+file://" + (std::filesystem::current_path() / "wal").string());
  EXPECT_EQ(chain_url("s3://bucket?region=x"), "s3://bucket?region=x");
}

TEST(ChainPlaceTest, WhatNoOtherNodeCanReachIsSaidWithItsPlace) {
  adapters::AsioTimers timers;
  const auto why = [&](const std::string& url) {
    const auto opened = open_chains_of_another(url, "", timers, core::Random(1));
    return opened ? std::string("opened") : opened.error().context;
  };
  EXPECT_EQ(why("chain+file:///no/such/place"),
            "the write-ahead log is at chain+file:///no/such/place, which is not a directory on "
            "this machine");
  EXPECT_EQ(why("file:///w"),
            "the write-ahead log is at file:///w, where no other node can take it over");
}

}  // namespace
}  // namespace app
