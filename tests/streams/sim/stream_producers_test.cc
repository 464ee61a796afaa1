#include <algorithm>

#include "tests/streams/sim/stream_node_world.h"

// What a stream knows of its producers, when the object that holds it is lost or a clock is wrong.

namespace sim {
namespace {

class StreamProducersTest : public StreamNodeWorld {
 protected:
  bool wait_until_stored() {
    const auto is_clean = [this] { return node.engine()->context().active.dirty().empty(); };
    return world.run_until(is_clean, seconds(60));
  }
  void lose_objects() {
    for (const std::string& name : store.names()) {
      if (name.starts_with("data/")) store.erase(name);
    }
  }
};

TEST_F(StreamProducersTest, AMissingObjectCostsItsRecordsAndWhatItSaidOfProducersAlone) {
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append(request("/a", "one", stream::ProducerClaim{"p", 0, 0})));
  ASSERT_TRUE(wait_until_stored());
  lose_objects();
  for (int i = 0; i < 2; ++i) {  // It is remembered, too.
    crash_and_restart();
    EXPECT_EQ(error_at("/a", 0), core::Errc::corrupt);
    const auto repeat = append(request("/a", "one", stream::ProducerClaim{"p", 0, 0}));
    ASSERT_TRUE(repeat);
    EXPECT_EQ(repeat->status, AppendStatus::producer_lost);
    const auto plain = append("/a", "more");
    ASSERT_TRUE(plain) << plain.error().context;
    EXPECT_EQ(plain->status, AppendStatus::appended);
    ASSERT_TRUE(wait_until_stored());
  }
  EXPECT_EQ(error_at("/a", 1), std::nullopt);
  // It goes on once it says that it knows what the stream has.
  auto anew = request("/a", "two", stream::ProducerClaim{"p", 1, 0});
  anew.expected_offset = 3;
  EXPECT_EQ(append(anew)->status, AppendStatus::appended);
  EXPECT_EQ(append(anew)->status, AppendStatus::duplicate);
  crash_and_restart();
  EXPECT_EQ(append(anew)->status, AppendStatus::duplicate);
  const auto next = request("/a", "three", stream::ProducerClaim{"p", 1, 1});
  EXPECT_EQ(append(next)->status, AppendStatus::appended);
  EXPECT_TRUE(stop());
}

TEST_F(StreamProducersTest, ProducersThatWereLostAreKnownAgainOnceTheirObjectIsBack) {
  const auto first = request("/a", "one", stream::ProducerClaim{"p", 0, 0});
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append(first));
  ASSERT_TRUE(wait_until_stored());
  const std::vector<std::string> names = store.names();
  const std::string& object = *std::find_if(
      names.begin(), names.end(), [](const auto& name) { return name.starts_with("data/"); });
  const std::size_t in_index = store.find(object)->size() - stream::kObjectFooterSize - 1;
  store.flip(object, in_index);
  for (int i = 0; i < 2; ++i) {  // What is stored meanwhile lacks them.
    crash_and_restart();
    EXPECT_EQ(append(first)->status, AppendStatus::producer_lost);
    ASSERT_TRUE(append("/a", "more"));
    ASSERT_TRUE(wait_until_stored());
  }
  store.flip(object, in_index);
  crash_and_restart();
  EXPECT_EQ(append(first)->status, AppendStatus::duplicate);
  EXPECT_EQ(text("/a"), "one more more");
  EXPECT_TRUE(stop());
}

TEST_F(StreamProducersTest, ALargeTableOfProducersIsNotWrittenWithEachFewRecords) {
  ASSERT_TRUE(create("/a"));
  constexpr int kProducers = 2'000;
  for (int i = 0; i < kProducers; ++i) {
    ASSERT_TRUE(append(request("/a", "x", stream::ProducerClaim{"p" + std::to_string(i), 0, 0})));
  }
  ASSERT_TRUE(wait_until_stored());
  const auto stored = [this] { return node.engine()->context().stats.upload_bytes; };
  const std::uint64_t before = stored();
  for (int i = 0; i < 64; ++i) {
    ASSERT_TRUE(append("/a", "more"));
    world.run_for(milliseconds(110));  // Longer than from one upload to the next.
  }
  ASSERT_TRUE(wait_until_stored());
  EXPECT_LT(stored() - before, 10u * kProducers * 10);
  crash_and_restart();
  EXPECT_EQ(append(request("/a", "x", stream::ProducerClaim{"p7", 0, 0}))->status,
            AppendStatus::duplicate);
}

TEST_F(StreamProducersTest, ThoseThatAreForgottenTakeNoMemoryOfAStreamThatStaysOpen) {
  node.crash();
  node.options().engine.producer_expiry = std::chrono::minutes(10);
  node.start();
  wait_until_up();
  ASSERT_TRUE(create("/a"));
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(append(request("/a", "x", stream::ProducerClaim{"p" + std::to_string(i), 0, 0})));
  }
  ASSERT_TRUE(wait_until_stored());
  const core::StreamId id = *view().names.find("/a");
  const auto known = [&] { return node.engine()->context().active.find(id)->producers.size(); };
  EXPECT_EQ(known(), 20u);
  world.run_for(std::chrono::minutes(11));
  const auto late = request("/a", "x", stream::ProducerClaim{"late", 0, 0});
  ASSERT_TRUE(append(late));
  ASSERT_TRUE(wait_until_stored());
  EXPECT_EQ(known(), 1u);
  EXPECT_EQ(append(late)->status, AppendStatus::duplicate);
}

TEST_F(StreamProducersTest, AClockThatJumpsForgetsNoProducer) {
  ASSERT_TRUE(create("/a"));
  const auto first = request("/a", "one", stream::ProducerClaim{"p", 0, 0});
  ASSERT_TRUE(append(first));
  timers.set_wall(timers.wall_now() + 8ll * 86'400'000);
  ASSERT_TRUE(append("/a", "two"));
  EXPECT_EQ(append(first)->status, AppendStatus::duplicate);
}

TEST_F(StreamProducersTest, ProducersWhoseLossIsOldAreNewOnes) {
  node.crash();
  node.options().engine.producer_expiry = std::chrono::minutes(10);
  node.start();
  wait_until_up();
  ASSERT_TRUE(create("/a"));
  ASSERT_TRUE(append("/a", "one"));
  ASSERT_TRUE(wait_until_stored());
  lose_objects();
  crash_and_restart();
  const auto first = request("/a", "two", stream::ProducerClaim{"p", 0, 0});
  EXPECT_EQ(append(first)->status, AppendStatus::producer_lost);
  world.run_for(std::chrono::minutes(11));  // Nobody appends, so only the clock can tell.
  EXPECT_EQ(append(first)->status, AppendStatus::appended);
  EXPECT_TRUE(stop());
}

}  // namespace
}  // namespace sim
