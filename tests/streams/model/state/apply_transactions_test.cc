#include "tests/streams/model/state/apply_world.h"

namespace stream {
namespace {

class ApplyTransactionsTest : public ApplyTest {
 protected:
  ApplyTransactionsTest() : t0(create("t/0")), t1(create("t/1")) {}

  BeginProducer beginning(std::uint64_t producer = 0, std::uint32_t epoch = 0) {
    return {.life = kOther,
            .name = "p",
            .producer = producer,
            .epoch = epoch,
            .timeout_ms = 60'000,
            .at_ms = 5};
  }
  std::uint64_t begin() {
    const Outcome outcome = run(beginning());
    EXPECT_EQ(outcome.verdict, Verdict::applied);
    return outcome.value;
  }
  JoinTransaction joining(std::uint64_t producer, std::vector<StreamId> streams,
                          std::uint32_t epoch = 0) {
    return {.life = kOther,
            .producer = producer,
            .epoch = epoch,
            .streams = std::move(streams),
            .at_ms = 7};
  }
  EndTransaction ending(std::uint64_t producer, bool commits, std::uint64_t number = 1) {
    return {.life = kOther, .producer = producer, .number = number, .commits = commits};
  }
  MarkStreams marking(std::uint64_t producer, StreamId stream, std::uint64_t number = 1) {
    return {.life = kLife, .marked = {{producer, number, stream}}};
  }
  const TransactionRow& of(std::uint64_t producer) { return *state.transactions.find(producer); }

  StreamId t0;
  StreamId t1;
};

TEST_F(ApplyTransactionsTest, EachBeginningOfAProducerFencesTheOneBefore) {
  const std::uint64_t id = begin();
  EXPECT_EQ(of(id).epoch, 0u);
  EXPECT_EQ(refused(beginning()), Verdict::changed_since) << "there is one of that name now";
  const Outcome again = run(beginning(id, 0));
  EXPECT_EQ(again.value, id);
  EXPECT_EQ(of(id).epoch, 1u);
  EXPECT_EQ(refused(beginning(id, 0)), Verdict::changed_since);
  EXPECT_EQ(refused(joining(id, {t0}, 0)), Verdict::changed_since) << "it is fenced";
  EXPECT_EQ(refused(BeginProducer{.life = kLife, .name = ""}), Verdict::invalid);
}

TEST_F(ApplyTransactionsTest, AProducerThatGoesOnByItselfMayAskAgain) {
  const std::uint64_t id = begin();
  BeginProducer goes_on = beginning(id, 0);
  goes_on.goes_on = true;
  EXPECT_TRUE(run(goes_on).holds());
  EXPECT_EQ(of(id).before, 0u);
  EXPECT_TRUE(run(beginning(id, 1)).holds());
  EXPECT_FALSE(of(id).before) << "another process took over";
}

TEST_F(ApplyTransactionsTest, AProducerWhoseEpochsAreUsedUpGetsAnotherId) {
  const std::uint64_t id = begin();
  state.transactions.mutate(id).epoch = kLastProducerEpoch;
  const Outcome next = run(beginning(id, kLastProducerEpoch));
  EXPECT_GT(next.value, id);
  EXPECT_EQ(of(next.value).epoch, 0u);
  EXPECT_FALSE(state.transactions.contains(id));
  EXPECT_EQ(run(ReserveProducers{.life = kLife, .count = 1}).value, next.value + 1);
}

TEST_F(ApplyTransactionsTest, ATransactionIsOverWhenAllItsStreamsSaySo) {
  const std::uint64_t id = begin();
  EXPECT_EQ(run(joining(id, {t1})).verdict, Verdict::applied);
  EXPECT_EQ(run(joining(id, {t1, t0, t0})).verdict, Verdict::applied);
  EXPECT_EQ(refused(joining(id, {t0, t1})), Verdict::redundant);
  EXPECT_EQ(of(id).streams, (std::vector<StreamId>{t0, t1}));
  EXPECT_EQ(refused(marking(id, t0)), Verdict::redundant) << "nothing is decided";
  EXPECT_EQ(run(ending(id, true)).verdict, Verdict::applied);
  EXPECT_EQ(of(id).state, TransactionState::committing);
  EXPECT_EQ(refused(ending(id, true)), Verdict::redundant);
  EXPECT_EQ(refused(ending(id, false)), Verdict::changed_since);
  EXPECT_EQ(refused(joining(id, {t0})), Verdict::changed_since);
  EXPECT_EQ(refused(beginning(id, 0)), Verdict::changed_since) << "its markers are to come";
  EXPECT_EQ(run(marking(id, t1)).verdict, Verdict::applied);
  EXPECT_EQ(refused(marking(id, t1)), Verdict::redundant);
  EXPECT_EQ(refused(marking(id, t0, 2)), Verdict::redundant) << "of another transaction";
  EXPECT_EQ(run(marking(id, t0)).verdict, Verdict::applied);
  EXPECT_EQ(of(id).state, TransactionState::committed);
  EXPECT_TRUE(state.endings.empty());
  EXPECT_TRUE(run(joining(id, {t0})).holds());
  EXPECT_EQ(of(id).number, 2u);
  EXPECT_EQ(refused(ending(id, false, 1)), Verdict::changed_since) << "a late word of the first";
}

TEST_F(ApplyTransactionsTest, WhoEndsATransactionForItsProducerFencesIt) {
  const std::uint64_t id = begin();
  ASSERT_TRUE(run(joining(id, {t0})).holds());
  EndTransaction late = ending(id, false);
  late.fences = true;
  EXPECT_EQ(run(late).verdict, Verdict::applied);
  EXPECT_EQ(of(id).epoch, 1u);
  EXPECT_EQ(refused(ending(id, true)), Verdict::changed_since);
  EXPECT_EQ(refused(late), Verdict::changed_since);
}

TEST_F(ApplyTransactionsTest, ADeletedStreamHoldsUpNoTransaction) {
  const std::uint64_t id = begin();
  ASSERT_TRUE(run(joining(id, {t0, t1})).holds());
  remove(t0);
  ASSERT_TRUE(run(ending(id, false)).holds());
  EXPECT_EQ(of(id).state, TransactionState::aborting);
  remove(t1);
  EXPECT_EQ(of(id).state, TransactionState::aborted);
  EXPECT_EQ(refused(joining(id, {t1})), Verdict::not_found);
}

TEST_F(ApplyTransactionsTest, ATransactionHasSoManyStreamsAndNoMore) {
  const std::uint64_t id = begin();
  std::vector<StreamId> many;
  for (std::size_t i = 0; i <= kMaxParticipations; ++i) many.push_back(create(std::to_string(i)));
  EXPECT_EQ(refused(joining(id, many)), Verdict::invalid);
  many.pop_back();
  EXPECT_TRUE(run(joining(id, many)).holds());
}

TEST_F(ApplyTransactionsTest, ProducersThatNobodyHearsOfAreForgotten) {
  const std::uint64_t id = begin();
  const auto forget = [&](core::WallMs used_ms) {
    return ForgetProducers{.life = kLife, .producers = {id, 99}, .used_ms = used_ms};
  };
  EXPECT_EQ(refused(forget(4)), Verdict::redundant) << "it was heard of since";
  ASSERT_TRUE(run(joining(id, {t0})).holds());
  EXPECT_EQ(refused(forget(100)), Verdict::redundant) << "it has a transaction";
  ASSERT_TRUE(run(ending(id, true)).holds());
  ASSERT_TRUE(run(marking(id, t0)).holds());
  EXPECT_EQ(run(forget(100)).verdict, Verdict::applied);
  EXPECT_TRUE(state.transactions.empty());
  EXPECT_TRUE(state.producers.empty());
}

}  // namespace
}  // namespace stream
