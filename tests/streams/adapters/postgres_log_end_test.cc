#include <gtest/gtest.h>

#include "base/core/encoding/crc64.h"
#include "streams/adapters/postgres/log/log_end.h"
#include "streams/adapters/postgres/sql_error.h"

namespace adapters {
namespace {

using core::Index;

std::uint64_t checksum(const char* all) {
  return core::extend_crc64(0, all);
}

/// "bc" as two entries behind the entry "a".
const LogDraft kDraft{{Index{1}, checksum("a")},
                      {{Index{2}, "b", checksum("ab")}, {Index{3}, "c", checksum("abc")}}};

LogGlimpse glimpse(Index oldest, std::vector<ports::LogEntry> at_draft) {
  return {.newest = {}, .oldest = oldest, .before_draft = {}, .at_draft = std::move(at_draft)};
}

TEST(LogDraftTest, ItGoesOnFromTheEntryBeforeIt) {
  EXPECT_EQ(draft_behind({Index{1}, checksum("a")}, {"b", "c"}), kDraft);
  EXPECT_EQ(kDraft.end(), (LogEnd{Index{3}, checksum("abc")}));
}

// P11
TEST(LogDraftTest, WhatLiesInItsPlaceSaysWhatBecameOfIt) {
  EXPECT_EQ(fate_of(kDraft, glimpse(Index{1}, {})), DraftFate::free);
  EXPECT_EQ(fate_of(kDraft, glimpse(Index{1}, kDraft.entries)), DraftFate::ours);
  EXPECT_EQ(fate_of(kDraft, glimpse(Index{1}, {{Index{2}, "x", checksum("ax")}})),
            DraftFate::others);
  EXPECT_EQ(fate_of(kDraft, glimpse(Index{1}, {{Index{2}, "b", checksum("ab")},
                                               {Index{3}, "x", checksum("abx")}})),
            DraftFate::others);
  EXPECT_EQ(fate_of(kDraft, glimpse(Index{1}, {{Index{2}, "b", checksum("xb")}})),
            DraftFate::others);
}

TEST(LogDraftTest, WhatIsLeftOfATruncatedBatchTellsOfAllOfIt) {
  EXPECT_EQ(fate_of(kDraft, glimpse(Index{3}, {kDraft.entries[1]})), DraftFate::ours);
  EXPECT_EQ(fate_of(kDraft, glimpse(Index{3}, {{Index{3}, "c", checksum("axc")}})),
            DraftFate::others);
  EXPECT_EQ(fate_of(kDraft, glimpse(Index{4}, {})), DraftFate::unseen);
}

// P09
TEST(LogEndTest, ALogThatLacksWhatWasCommittedWasTakenBack) {
  const LogEnd known{Index{5}, 55};
  EXPECT_FALSE(was_taken_back(known, Index{1}, {Index{5}, 55}, 55));
  EXPECT_FALSE(was_taken_back(known, Index{1}, {Index{9}, 99}, 55));
  EXPECT_FALSE(was_taken_back(known, Index{7}, {Index{9}, 99}, {}));  // Truncated.
  EXPECT_TRUE(was_taken_back(known, Index{1}, {Index{4}, 44}, {}));
  EXPECT_TRUE(was_taken_back(known, Index{1}, {Index{9}, 99}, 56));
  EXPECT_TRUE(was_taken_back(known, Index{3}, {Index{9}, 99}, {}));
}

TEST(SqlErrorTest, AnSqlStateSaysWhetherSomethingMayHaveHappened) {
  const std::vector<std::pair<const char*, SqlEnd>> cases{
      {"", SqlEnd::lost},          // The connection itself.
      {"08006", SqlEnd::lost},     // connection_failure
      {"08P01", SqlEnd::lost},     // A pooler that lost its server.
      {"57P01", SqlEnd::lost},     // admin_shutdown
      {"57P02", SqlEnd::lost},     // crash_shutdown
      {"58030", SqlEnd::lost},     // io_error
      {"40003", SqlEnd::lost},     // statement_completion_unknown
      {"23505", SqlEnd::raced},    // unique_violation
      {"55P03", SqlEnd::blocked},  // lock_not_available
      {"40P01", SqlEnd::blocked},  // deadlock_detected
      {"53100", SqlEnd::full},     // disk_full
      {"53200", SqlEnd::refused},  // out_of_memory
      {"25006", SqlEnd::refused},  // read_only_sql_transaction
      {"42501", SqlEnd::refused},  // insufficient_privilege
      {"57014", SqlEnd::refused},  // query_canceled
  };
  for (const auto& [state, end] : cases) EXPECT_EQ(end_of(state), end) << state;
}

TEST(SqlErrorTest, OnlyWhoChangesSomethingIsLeftInDoubt) {
  const SqlError lost{SqlEnd::lost, "gone"};
  EXPECT_EQ(error_of(lost, SqlUse::changes, "append to", "h:1/d"),
            (core::Error{core::Errc::unknown, "cannot append to PostgreSQL h:1/d: gone"}));
  EXPECT_EQ(error_of(lost, SqlUse::looks, "read", "h:1/d").code, core::Errc::unavailable);
}

}  // namespace
}  // namespace adapters
