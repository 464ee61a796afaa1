#include "base/log/entry.h"

#include <gtest/gtest.h>

#include "base/cluster/command.h"

namespace cmdlog {
namespace {

using cluster::Heartbeat;

const Heartbeat kBeat{.life = {.node = core::NodeId{1}, .epoch = core::Epoch{2}}};

TEST(EntryTest, CommandsComeBackAsTheyWere) {
  EXPECT_EQ(decode_entry<Heartbeat>(Service::stream, encode_entry(Service::stream, kBeat)), kBeat);
}

TEST(EntryTest, EveryFlippedBitIsNoticed) {
  const std::string good = encode_entry(Service::stream, kBeat);
  for (std::size_t bit = 0; bit < good.size() * 8; ++bit) {
    std::string bad = good;
    bad[bit / 8] = static_cast<char>(bad[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_FALSE(decode_entry<Heartbeat>(Service::stream, bad)) << bit;
  }
}

TEST(EntryTest, ATornEntryIsNoticed) {
  const std::string good = encode_entry(Service::stream, kBeat);
  for (std::size_t length = 0; length < good.size(); ++length) {
    EXPECT_FALSE(decode_entry<Heartbeat>(Service::stream, good.substr(0, length))) << length;
  }
}

TEST(EntryTest, AnotherFormatIsRefusedByItsNumber) {
  const auto read = decode_entry<Heartbeat>(Service::stream, seal(9, "whatever it means"));
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().context,
            "unsupported format version 9 (this build reads versions 2 to 2); run the release that "
            "wrote the data");
}

TEST(EntryTest, ACommandOfAnotherServiceIsRefused) {
  const auto read =
      decode_entry<Heartbeat>(Service::stream, encode_entry(Service::container, kBeat));
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().context,
            "the command belongs to another service (stream and container nodes cannot share a "
            "command log)");
}

}  // namespace
}  // namespace cmdlog
