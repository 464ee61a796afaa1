#include <gtest/gtest.h>

#include <limits>

#include "streams/model/producer/producer_table.h"

namespace stream {
namespace {

constexpr core::WallMs kEver = std::numeric_limits<core::WallMs>::min();

class BatchClaimTest : public testing::Test {
 protected:
  ClaimVerdict send(std::uint64_t epoch, std::uint64_t first, std::uint64_t last) {
    const ProducerClaim claim{kafka_producer(5), epoch, last};
    const ClaimCheck check = check_batch_claim(table, claim, first, kEver);
    if (check.verdict == ClaimVerdict::accept) {
      (void)table.apply(AppendIdentity{.producer = claim}, 1);
    }
    return check.verdict;
  }
  ProducerTable table;
};

TEST_F(BatchClaimTest, SequencesCountRecords) {
  EXPECT_EQ(send(0, 0, 9), ClaimVerdict::accept);
  EXPECT_EQ(send(0, 10, 10), ClaimVerdict::accept);
  EXPECT_EQ(send(0, 12, 12), ClaimVerdict::gap);
  EXPECT_EQ(send(0, 10, 10), ClaimVerdict::duplicate);
  EXPECT_EQ(send(0, 0, 9), ClaimVerdict::duplicate);
  EXPECT_EQ(send(0, 11, 20), ClaimVerdict::accept);
}

TEST_F(BatchClaimTest, AfterTheLargestSequenceComesZero) {
  constexpr std::uint64_t kLast = (std::uint64_t{1} << 31) - 1;
  EXPECT_EQ(send(0, kLast - 1, kLast), ClaimVerdict::accept);  // Nothing is known of it: anywhere.
  EXPECT_EQ(send(0, 0, 0), ClaimVerdict::accept);
  EXPECT_EQ(send(0, kLast - 1, kLast), ClaimVerdict::duplicate);
  EXPECT_EQ(send(0, 2, 2), ClaimVerdict::gap);
}

TEST_F(BatchClaimTest, ANewEpochBeginsAtZeroAndEndsTheOneBefore) {
  EXPECT_EQ(send(3, 0, 4), ClaimVerdict::accept);
  EXPECT_EQ(send(4, 5, 5), ClaimVerdict::bad_epoch_start);
  EXPECT_EQ(send(4, 0, 0), ClaimVerdict::accept);
  EXPECT_EQ(send(3, 5, 5), ClaimVerdict::stale_epoch);
}

TEST_F(BatchClaimTest, NoProducerOfHttpHasTheIdOfAKafkaProducer) {
  EXPECT_EQ(kafka_producer(12).front(), '\0');
  EXPECT_NE(kafka_producer(1), kafka_producer(12));
}

}  // namespace
}  // namespace stream
