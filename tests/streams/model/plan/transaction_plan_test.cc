#include "streams/model/plan/transaction_plan.h"

#include "streams/model/record/record_batch.h"
#include "tests/streams/model/state/apply_world.h"

namespace stream {
namespace {

class TransactionPlanTest : public ApplyTest {
 protected:
  TransactionPlanTest() : t0(create("t/0")), t1(create("t/1")) {
    producer = run(BeginProducer{.life = kLife, .name = "p", .timeout_ms = 10'000}).value;
  }
  void join(std::vector<StreamId> streams) {
    EXPECT_TRUE(
        run(JoinTransaction{.life = kLife, .producer = producer, .streams = std::move(streams)})
            .holds());
  }
  void end(bool commits) {
    const std::uint64_t number = state.transactions.find(producer)->number;
    EXPECT_TRUE(run(EndTransaction{
                        .life = kLife, .producer = producer, .number = number, .commits = commits})
                    .holds());
  }
  std::vector<EndTransaction> late_at(TransactionClock& clock, core::Time now) {
    std::uint64_t from = kFirstProducer;
    return clock.look(state, kLife, now, from, 100);
  }
  std::string batch(std::int16_t epoch, std::int16_t attributes = kTransactionalBit) {
    // A marker's header says all that is looked at.
    std::string bytes = frame_marker({static_cast<std::int64_t>(producer), epoch, true}, 0).bytes;
    bytes[22] = static_cast<char>(attributes);
    return bytes;
  }

  StreamId t0;
  StreamId t1;
  std::uint64_t producer = 0;
};

/// P24
TEST_F(TransactionPlanTest, ABatchIsTakenOnlyWhileItsStreamHasAPartInItsTransaction) {
  EXPECT_EQ(standing_of(state, t0, batch(0, 0)), Standing::none) << "of no transaction";
  EXPECT_EQ(standing_of(state, t0, batch(0)), Standing::outsider) << "it has not begun";
  join({t0});
  EXPECT_EQ(standing_of(state, t0, batch(0)), Standing::none);
  EXPECT_EQ(standing_of(state, t1, batch(0)), Standing::outsider);
  EXPECT_EQ(standing_of(state, t0, batch(1)), Standing::outsider) << "an epoch that nobody has";
  end(true);
  EXPECT_EQ(standing_of(state, t0, batch(0)), Standing::outsider) << "it is decided";
  EXPECT_TRUE(run(MarkStreams{.life = kLife, .marked = {{producer, 1, t0}}}).holds());
  EXPECT_TRUE(run(BeginProducer{.life = kLife, .name = "p", .producer = producer}).holds());
  EXPECT_EQ(standing_of(state, t0, batch(0)), Standing::fenced);
}

TEST_F(TransactionPlanTest, EachOwnerWritesTheMarkersOfItsOwnStreams) {
  const StreamId group = create("__groups/3");
  join({t0, t1, group});
  const auto debts = [this](core::Life life, MarkerKind kind, std::size_t most = 9) {
    return plan_markers(state, life, kind, most);
  };
  EXPECT_TRUE(debts(kLife, MarkerKind::partition).empty()) << "nothing is decided";
  end(false);
  const Marker marker{static_cast<std::int64_t>(producer), 0, false};
  EXPECT_EQ(debts(kLife, MarkerKind::partition),
            (std::vector<MarkerDebt>{{t0, 1, marker}, {t1, 1, marker}}));
  EXPECT_EQ(debts(kLife, MarkerKind::groups), (std::vector<MarkerDebt>{{group, 1, marker}}));
  EXPECT_EQ(debts(kLife, MarkerKind::partition, 1).size(), 1u);
  EXPECT_TRUE(debts(kOther, MarkerKind::partition).empty());
  EXPECT_TRUE(run(TransferStream{.life = kLife, .stream = t0, .to = kOther.node}).holds());
  EXPECT_EQ(debts(kLife, MarkerKind::partition).size(), 1u) << "its next owner does it";
}

TEST_F(TransactionPlanTest, ATransactionEndsAfterItsTimeByTheClockOfWhoCounts) {
  using std::chrono::seconds;
  TransactionClock clock;
  EXPECT_TRUE(late_at(clock, seconds(100)).empty());
  join({t0});
  EXPECT_TRUE(late_at(clock, seconds(101)).empty());
  EXPECT_TRUE(late_at(clock, seconds(110)).empty());
  const auto late = late_at(clock, seconds(111));
  ASSERT_EQ(late.size(), 1u);
  EXPECT_EQ(late.front(),
            (EndTransaction{.life = kLife, .producer = producer, .number = 1, .fences = true}));
  end(true);
  EXPECT_TRUE(run(MarkStreams{.life = kLife, .marked = {{producer, 1, t0}}}).holds());
  join({t0});
  EXPECT_TRUE(late_at(clock, seconds(112)).empty()) << "it is another one";
}

TEST_F(TransactionPlanTest, ProducersAreLookedAtAFewAtATime) {
  using std::chrono::seconds;
  join({t0});
  const std::uint64_t second =
      run(BeginProducer{.life = kLife, .name = "q", .timeout_ms = 10'000}).value;
  EXPECT_TRUE(run(JoinTransaction{.life = kLife, .producer = second, .streams = {t1}}).holds());
  run(BeginProducer{.life = kLife, .name = "r", .timeout_ms = 10'000});
  TransactionClock clock;
  std::uint64_t from = kFirstProducer;
  EXPECT_TRUE(clock.look(state, kLife, seconds(100), from, 1).empty());
  EXPECT_EQ(from, second);
  EXPECT_TRUE(clock.look(state, kLife, seconds(105), from, 2).empty());
  EXPECT_EQ(from, kNoMoreProducers);
  from = kFirstProducer;
  EXPECT_EQ(clock.look(state, kLife, seconds(110), from, 1).size(), 1u);
  EXPECT_TRUE(clock.look(state, kLife, seconds(110), from, 1).empty()) << "it was seen later";
  from = second;
  EXPECT_EQ(clock.look(state, kLife, seconds(115), from, 1).size(), 1u);
  EXPECT_TRUE(idle_producers(state, 0, kFirstProducer, 2).empty());
  EXPECT_EQ(idle_producers(state, 0, second, 2).size(), 1u);
}

TEST_F(TransactionPlanTest, IdleProducersAreThoseWithoutATransaction) {
  EXPECT_EQ(idle_producers(state, 0, kFirstProducer, 9), std::vector<std::uint64_t>{producer});
  EXPECT_TRUE(idle_producers(state, -1, kFirstProducer, 9).empty());
  join({t0});
  EXPECT_TRUE(idle_producers(state, 0, kFirstProducer, 9).empty());
}

}  // namespace
}  // namespace stream
