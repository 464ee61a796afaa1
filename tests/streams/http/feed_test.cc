#include "streams/http/feed.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/adapters/clock/asio_timers.h"
#include "streams/model/record/record_batch.h"
#include "tests/base/support/lone_exchange.h"
#include "tests/streams/support/fake_stream_service.h"

namespace drivers {
namespace {

class FeedTest : public testing::Test {
 protected:
  static constexpr std::size_t kWindow = 100'000;
  static constexpr std::size_t kMost = 1'000'000;

  static stream::TailUpdate news(core::Offset at, std::size_t bytes) {
    const std::string text(bytes, 'x');
    const std::string_view value = text;
    std::string batch = stream::frame_batch({&value, 1}, 0).bytes;
    stream::set_place(batch, at, core::Epoch{1});
    stream::TailUpdate update;
    update.slices.push_back({core::Bytes(std::move(batch)), at, at + 1});
    update.tail = at + 1;
    return update;
  }
  /// Whether a reader at `position` finds there what follows it.
  static bool has(Feed& feed, core::Offset position) {
    const auto event = feed.event_at(position, "text/plain", 0, nullptr);
    return event && event->has_value();
  }

  boost::asio::io_context io;  // Never runs: news come from the tests.
  adapters::AsioTimers clock;
  support::FakeStreamService service{clock};
  FeedTable table{service, io.get_executor(), io.get_executor(), kWindow, kMost};
  tests::LoneExchange reader;
};

TEST_F(FeedTest, AWindowHoldsTheNewestAndOneUpdateInAnyCase) {
  FeedSeat seat(table, "a", reader);
  for (core::Offset at = 0; at < 5; ++at) seat.feed().update(news(at, 30'000));
  EXPECT_FALSE(has(seat.feed(), 1));
  EXPECT_TRUE(has(seat.feed(), 2));
  seat.feed().update(news(5, 3 * kWindow));
  EXPECT_FALSE(has(seat.feed(), 4));
  EXPECT_TRUE(has(seat.feed(), 5));
}

TEST_F(FeedTest, AllTogetherHoldNoMoreThanTheyMayHoweverManyAreFollowed) {
  std::vector<std::unique_ptr<FeedSeat>> seats;
  for (int i = 0; i < 200; ++i) {
    seats.push_back(std::make_unique<FeedSeat>(table, std::to_string(i), reader));
    seats.back()->feed().update(news(0, 40'000));
    seats.back()->feed().update(news(1, 40'000));
    EXPECT_LE(table.memory().held(), kMost);
  }
  EXPECT_TRUE(has(seats.back()->feed(), 0));
  EXPECT_FALSE(has(seats.front()->feed(), 1)) << "it gave up what it had";
  seats.front()->feed().update(news(2, 40'000));
  EXPECT_TRUE(has(seats.front()->feed(), 2)) << "and goes on";
  seats.clear();
  EXPECT_EQ(table.memory().held(), 0u);
}

}  // namespace
}  // namespace drivers
