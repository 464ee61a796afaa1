#include <gtest/gtest.h>

#include <set>

#include "streams/model/state/apply.h"
#include "streams/model/state/snapshot.h"
#include "tests/streams/support/random_commands.h"

namespace stream {
namespace {

/// Encodes the view in parts and steps of random size, and decodes it again.
core::Result<View> reloaded_view(const View& view, core::Random& random) {
  SnapshotWriter writer(std::make_shared<const View>(view), 100 + random.below(3'000));
  while (!writer.step(1 + random.below(10))) {
  }
  return decode_snapshot(std::move(writer).finish());
}

TEST(SnapshotReloadTest, AReloadedViewEqualsTheLiveOneAndBehavesTheSame) {
  std::set<TransactionState> states;  // Of the transactions in snapshots.
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    core::Random random(seed);
    View live;
    View copy;
    for (int i = 0; i < 1'000; ++i) {
      const Command command = tests::random_command(random, live);
      ASSERT_EQ(stream::apply(copy, command), stream::apply(live, command))
          << "seed " << seed << ", command " << i;
      copy.applied = live.applied = next(live.applied);
      if (!random.chance(4)) continue;
      ASSERT_TRUE(copy == live) << "seed " << seed << ", command " << i;
      auto back = reloaded_view(copy, random);
      ASSERT_TRUE(back) << "seed " << seed << ", command " << i << ": " << back.error().context;
      copy = std::move(*back);
      ASSERT_TRUE(copy == live) << "seed " << seed << ", reloaded after command " << i;
      for (const auto& [id, row] : copy.transactions) states.insert(row.state);
    }
  }
  EXPECT_EQ(states.size(), 6U) << "some transaction state was never in a snapshot";
}

}  // namespace
}  // namespace stream
