#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "streams/model/cleaner/key_scan.h"
#include "streams/model/cleaner/record_filter.h"
#include "streams/model/record/pack_batch.h"
#include "tests/base/support/seeds.h"
#include "tests/streams/model/cleaner/stored_batches.h"
#include "tests/streams/support/keyed_history.h"

// Random histories go through the scans and the filter, without a node. Passes run out of memory,
// use a hash function with four values, and stop after any batch.

namespace stream {
namespace {
namespace cleaner_model_test {

constexpr std::uint64_t kSeeds = 150;
constexpr int kSteps = 120;
constexpr core::WallMs kNow = 1'800'000'000'000;

using sim::Reached;

std::uint64_t weak_hash(std::string_view key) {
  return hash_key(key) % 4;
}

class ModelRun {
 public:
  ModelRun(std::uint64_t seed, Reached& reached)
      : random_(seed), reached_(reached), keys_(2 + random_.below(40)) {}

  void run() {
    for (int step = 0; step < kSteps && !testing::Test::HasFailure(); ++step) {
      write();
      if (random_.chance(3)) move_floor();
      if (random_.chance(15)) clean(random_.chance(30));
    }
    for (const std::int64_t producer : {1, 2, 3}) end_transaction(producer);
    while (clean_end_ < log_.end && !testing::Test::HasFailure()) clean(false);
    expired_end_ = clean_end_;
    clean(false);
    EXPECT_EQ(history_.check_compacted(read(), floor_), "");
  }

 private:
  void write() {
    const auto producer = static_cast<std::int64_t>(random_.below(8));
    const bool is_transactional = producer >= 1 && producer <= 3;
    if (history_.is_open(producer) && random_.chance(60)) return end_transaction(producer);
    auto records = tests::KeyedHistory::draw(random_, 1 + random_.below(6), keys_);
    if (random_.chance(10)) records.front().key.reset();
    const auto codec = static_cast<int>(random_.chance(70) ? 0 : random_.below(kZstdCodec + 1));
    const tests::BatchOrigin origin{producer, 0, 0, is_transactional, codec};
    log_.add_encoded(history_.append(records, origin, kNow));
  }

  void end_transaction(std::int64_t producer) {
    if (!history_.is_open(producer)) return;
    const bool commits = random_.chance(60);
    history_.decide(producer, commits);
    log_.add_marker(producer, commits);
  }

  /// Creates or deletes a fork.
  void move_floor() {
    const core::Offset before = std::exchange(floor_, random_.below(log_.end));
    if (floor_ < before) clean_end_ = expired_end_ = 0;
  }

  void clean(bool is_interrupted) {
    if (random_.chance(50)) expired_end_ = clean_end_;
    TransactionScan transactions(1 + random_.below(8));
    KeyIndex keys(random_.chance(50) ? 400 : 10'000, weak_hash);
    KeyScan scan(keys, std::max(floor_, clean_end_), std::nullopt);
    InheritedKeys inherited(10'000, random_.next());
    ASSERT_TRUE(inherited.take(log_.bytes, floor_));
    for (const std::string_view batch : tests::split_batches(log_.bytes)) {
      if (peek_batch(batch)->end <= scan.end()) continue;
      ASSERT_TRUE(transactions.take(batch));
    }
    ASSERT_TRUE(scan.take(log_.bytes, &transactions));
    reached_["out of memory"] += scan.state() == KeyScan::State::full ? 1 : 0;
    reached_["too many aborted transactions"] += transactions.is_full() ? 1 : 0;
    reached_["open transaction"] += scan.state() == KeyScan::State::blocked ? 1 : 0;
    const FilterRules rules{&keys,      &transactions, &inherited,  floor_,
                            scan.end(), expired_end_,  log_.end - 1};
    rewrite(rules, is_interrupted ? random_.below(log_.end) : log_.end);
    if (!is_interrupted) clean_end_ = scan.end();
  }

  /// Filters the batches that begin before `until`, and checks the result.
  void rewrite(const FilterRules& rules, core::Offset until) {
    const tests::CommittedRead before = read();
    RecordFilter filter(rules);
    std::string rest;
    for (const std::string_view batch : tests::split_batches(log_.bytes)) {
      if (peek_batch(batch)->base >= until) {
        rest += batch;
      } else {
        ASSERT_TRUE(filter.take(batch));
      }
    }
    const FilteredRun run = filter.finish_run();
    log_.bytes.clear();
    for (const core::Bytes& some : run.batches) log_.bytes += some.view();
    log_.bytes += rest;
    reached_["removed record"] += run.removed_records;
    reached_["interrupted rewrite"] += run.removed_records > 0 && !rest.empty() ? 1 : 0;
    check(before, run.changed_end);
  }

  void check(const tests::CommittedRead& before, core::Offset changed_end) {
    const tests::CommittedRead after = read();
    ASSERT_EQ(history_.check(after, {.cleanable_ms = kNow, .expired_ms = kNow}), "");
    for (const tests::KeyedRecord& record : before.records) {
      const bool stays =
          std::ranges::binary_search(after.records, record.offset, {}, &tests::KeyedRecord::offset);
      ASSERT_TRUE(stays || (record.offset >= floor_ && record.offset < changed_end));
      reached_["expired tombstone"] += !stays && !record.value && record.offset < expired_end_;
    }
  }

  tests::CommittedRead read() const {
    const std::vector<std::string_view> batches = tests::split_batches(log_.bytes);
    core::Offset end = 0;
    for (const std::string_view batch : batches) {
      EXPECT_EQ(peek_batch(batch)->base, end) << "the batches must cover every offset";
      end = peek_batch(batch)->end;
    }
    EXPECT_EQ(end, log_.end);
    tests::CommittedRead all{0, history_.stable_end(log_.end), tests::committed_records(batches)};
    std::erase_if(all.records, [&all](const auto& record) { return record.offset >= all.end; });
    return all;
  }

  core::Random random_;
  Reached& reached_;
  std::size_t keys_;
  tests::KeyedHistory history_{"t"};
  StoredBatches log_;
  core::Offset floor_ = 0;
  core::Offset clean_end_ = 0;
  core::Offset expired_end_ = 0;
};

TEST(CleanerModelTest, EveryPassKeepsTheValueOfEachKey) {
  Reached reached;
  const auto run_one = [](std::uint64_t seed, Reached& counts) { ModelRun(seed, counts).run(); };
  if (sim::run_seeds(sim::chosen_seeds(kSeeds), reached, run_one) <= 1) return;
  EXPECT_EQ(reached.size(), 6U);
  for (const auto& [event, count] : reached) EXPECT_GT(count, 0U) << event;
}

}  // namespace cleaner_model_test
}  // namespace
}  // namespace stream
