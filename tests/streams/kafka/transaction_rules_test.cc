#include "streams/kafka/transactions/transaction_rules.h"

#include <gtest/gtest.h>

namespace drivers {
namespace {

using kafka::ErrorCode;
using stream::TransactionRow;
using stream::TransactionState;

constexpr std::uint64_t kId = 7;
constexpr TransactionVerdict kPropose{.action = TransactionAction::propose};
constexpr TransactionVerdict kWait{.action = TransactionAction::wait};

TransactionVerdict answer(ErrorCode error) {
  return {.action = TransactionAction::answer, .error = error};
}

/// Producer "p" with id 7 at epoch 3, and streams 1 and 2 in its transaction.
stream::View view_in(TransactionState state) {
  stream::View view;
  TransactionRow row{.name = "p", .epoch = 3, .before = 2, .state = state};
  row.streams = {core::StreamId{1}, core::StreamId{2}};
  view.transactions.put(kId, row);
  view.producers.put("p", kId);
  return view;
}

kafka::TransactionalProducer who(std::int64_t id = kId, std::int16_t epoch = 3) {
  return {"p", id, epoch};
}

TEST(TransactionRulesTest, AProducerBeginsOnceItsLastTransactionIsOver) {
  const kafka::TransactionalProducer fresh{"p", -1, -1};
  EXPECT_EQ(judge_beginning(stream::View(), fresh), kPropose);
  EXPECT_EQ(judge_beginning(view_in(TransactionState::committed), fresh), kPropose);
  EXPECT_EQ(judge_beginning(view_in(TransactionState::aborting), fresh), kWait);
  EXPECT_EQ(judge_beginning(view_in(TransactionState::ongoing), fresh).action,
            TransactionAction::abort);
}

TEST(TransactionRulesTest, AProducerThatGoesOnMustBeTheNewestOfItsName) {
  const stream::View view = view_in(TransactionState::aborted);
  EXPECT_EQ(judge_beginning(view, who()), kPropose);
  EXPECT_EQ(judge_beginning(view, who(kId, 2)), answer(ErrorCode::none)) << "it asked before";
  EXPECT_EQ(judge_beginning(view, who(kId, 1)), answer(ErrorCode::producer_fenced));
  EXPECT_EQ(judge_beginning(view, who(6, 3)), answer(ErrorCode::producer_fenced));
  EXPECT_EQ(judge_beginning(view_in(TransactionState::ongoing), who(kId, 1)),
            answer(ErrorCode::producer_fenced))
      << "a zombie ends nobody's transaction";
}

TEST(TransactionRulesTest, StreamsJoinWhatIsNotDecided) {
  const std::vector<core::StreamId> known{core::StreamId{2}};
  const std::vector<core::StreamId> more{core::StreamId{2}, core::StreamId{3}};
  EXPECT_EQ(judge_joining(view_in(TransactionState::ongoing), who(), known),
            answer(ErrorCode::none));
  EXPECT_EQ(judge_joining(view_in(TransactionState::ongoing), who(), more), kPropose);
  EXPECT_EQ(judge_joining(view_in(TransactionState::none), who(), known), kPropose);
  EXPECT_EQ(judge_joining(view_in(TransactionState::committing), who(), known), kWait);
  EXPECT_EQ(judge_joining(view_in(TransactionState::ongoing), who(kId, 2), known),
            answer(ErrorCode::producer_fenced));
  EXPECT_EQ(judge_joining(view_in(TransactionState::ongoing), who(8), known),
            answer(ErrorCode::invalid_producer_id_mapping));
  EXPECT_EQ(judge_joining(stream::View(), who(), known),
            answer(ErrorCode::invalid_producer_id_mapping));
}

TEST(TransactionRulesTest, ATransactionEndsOnceAndOneWay) {
  const auto judge = [](TransactionState state, bool commits) {
    return judge_ending(view_in(state), who(), commits);
  };
  EXPECT_EQ(judge(TransactionState::ongoing, true), kPropose);
  EXPECT_EQ(judge(TransactionState::none, true), answer(ErrorCode::invalid_txn_state));
  for (const auto state : {TransactionState::committing, TransactionState::committed}) {
    EXPECT_EQ(judge(state, true), answer(ErrorCode::none)) << "its answer was lost";
    EXPECT_EQ(judge(state, false), answer(ErrorCode::invalid_txn_state));
  }
  for (const auto state : {TransactionState::aborting, TransactionState::aborted}) {
    EXPECT_EQ(judge(state, false), answer(ErrorCode::none));
    EXPECT_EQ(judge(state, true), answer(ErrorCode::invalid_txn_state));
  }
  EXPECT_EQ(judge_ending(view_in(TransactionState::ongoing), who(kId, 2), true),
            answer(ErrorCode::producer_fenced));
}

}  // namespace
}  // namespace drivers
