#include <gtest/gtest.h>

#include <vector>

#include "base/core/random.h"
#include "streams/model/producer/producer_table.h"

// A producer table that is rebuilt from the newest data object and the WAL equals the live one.

namespace stream {
namespace {

constexpr core::WallMs kExpiryMs = 100;
constexpr const char* kProducers[] = {"a", "b", "c"};

struct Append {
  AppendIdentity identity{};
  core::WallMs at_ms = 0;
  TransactionStep step{};
};

core::WallMs since(const ProducerTable& table) {
  return table.newest_ms() - kExpiryMs;
}

/// One stream's live table, and what is stored of it.
struct StoredTable {
  StoredTable() { live.encode(object); }

  void append(const Append& one) {
    (void)live.apply(one.identity, one.at_ms, one.step);
    wal.push_back(one);
  }
  void upload() {
    live.forget_before(since(live));
    object.clear();
    live.encode(object);
    wal.clear();
  }
  ProducerTable reload() const {
    ProducerTable recovered;
    for (const Append& one : wal) recovered.replay(one.identity, one.at_ms, one.step);
    ProducerTable table = ProducerTable::decode(object).value();
    table.take_later(recovered);
    return table;
  }

  ProducerTable live;
  std::string object;
  std::vector<Append> wal;
};

std::string encoded(const ProducerTable& table) {
  std::string bytes;
  table.encode(bytes);
  return bytes;
}

TEST(ProducerReloadTest, AnExpiredProducerStaysExpiredIfOnlyTheWalHasTheLaterAppend) {
  const ProducerClaim first{"a", 0, 0};
  StoredTable stored;
  stored.append({{first}, 1'000});
  stored.upload();
  stored.append({{}, 2'000});
  const ProducerTable table = stored.reload();
  EXPECT_EQ(check_claim(table, first, since(table)).verdict, ClaimVerdict::accept)
      << "it starts again at sequence 0, and that is no duplicate";
}

TEST(ProducerReloadTest, AnAppendWithASlowClockDoesNotExpireAtTheNextReload) {
  const ProducerClaim late{"b", 0, 0};
  StoredTable stored;
  stored.append({{ProducerClaim{"a", 0, 0}}, 2'000});
  stored.upload();
  stored.append({{late}, 1'000});
  const ProducerTable table = stored.reload();
  EXPECT_EQ(check_claim(table, late, since(table)).verdict, ClaimVerdict::duplicate);
}

TEST(ProducerReloadTest, AStreamWithoutProducersReloadsAnEmptyTable) {
  StoredTable stored;
  stored.append({{}, 1'000});
  EXPECT_TRUE(stored.reload().empty());
}

Append draw_append(core::Random& random, core::WallMs now, core::Offset base) {
  Append one{.at_ms = now};
  if (random.chance(60)) {
    one.identity.producer = {kProducers[random.below(3)], random.below(3), random.below(3)};
    if (random.chance(30)) one.step = {TransactionStep::Kind::writes, base};
    if (random.chance(25)) one.step = {TransactionStep::Kind::ends, base};
  }
  if (random.chance(1)) one.identity.stream_seq = std::to_string(base);
  return one;
}

TEST(ProducerReloadTest, AReloadedTableEqualsTheLiveOneAndBehavesTheSame) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    core::Random random(seed);
    StoredTable stored;
    ProducerTable copy;
    core::WallMs now = 1'000'000;
    for (core::Offset base = 0; base < 200; ++base) {
      now += static_cast<core::WallMs>(random.below(60));
      // An empty table has no time of its own to hold against a clock that goes back.
      if (!stored.live.empty() && random.chance(5)) now -= 2 * kExpiryMs;
      const Append one = draw_append(random, now, base);
      if (one.identity.producer) {
        const ProducerClaim& claim = *one.identity.producer;
        ASSERT_EQ(check_claim(copy, claim, since(copy)),
                  check_claim(stored.live, claim, since(stored.live)))
            << "seed " << seed << ", append " << base;
      }
      if (random.chance(10)) {  // The WAL write fails.
        stored.live.undo(stored.live.apply(one.identity, one.at_ms, one.step));
      } else {
        stored.append(one);
        (void)copy.apply(one.identity, one.at_ms, one.step);
      }
      if (random.chance(15)) {
        stored.upload();
        copy.forget_before(since(copy));
      }
      if (random.chance(20)) copy = stored.reload();
      ASSERT_EQ(encoded(copy), encoded(stored.live)) << "seed " << seed << ", append " << base;
    }
  }
}

}  // namespace
}  // namespace stream
