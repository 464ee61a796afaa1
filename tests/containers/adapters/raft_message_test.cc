#include "containers/adapters/raft/raft_message.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "containers/adapters/raft/applied_log.h"
#include "tests/base/support/golden.h"

namespace adapters {
namespace {

using core::Errc;

const AppendEntries kAppend{5, 7, 4, 6, {{4, 1, "command."}, {5, 2, "barrier."}}};

TEST(RaftMessageTest, WhatIsSentArrives) {
  const std::vector<RaftMessage> messages = {
      kAppend,        AppendResult{5, 0, 9}, VoteRequest{6, 9, 5, true}, VoteResult{6, true, true},
      Greeting{5, 9}, Reminder{5, 9}};
  for (const RaftMessage& message : messages) {
    EXPECT_EQ(decode_raft_message(encode_raft_message(message)), message);
  }
  const SnapshotPiece piece{{5, 9, 4, 1, {{1, "one:1", 1}}, 10}, 4, "a part"};
  EXPECT_EQ(decode_snapshot_piece(encode_snapshot_piece(piece)), piece);
}

// The library believes whatever it is given.
TEST(RaftMessageTest, WhatTheLibraryCouldNotBearIsRefused) {
  const auto refusal = [](const RaftMessage& message) {
    const auto decoded = decode_raft_message(encode_raft_message(message));
    return decoded ? Errc::unknown : decoded.error().code;
  };
  EXPECT_EQ(refusal(AppendResult{0, 0, 9}), Errc::corrupt);  // No term.
  AppendEntries append = kAppend;
  append.entries[1].term = 6;  // Newer than its leader.
  EXPECT_EQ(refusal(append), Errc::corrupt);
  append = kAppend;
  append.entries[0].data = "seven b";
  EXPECT_EQ(refusal(append), Errc::corrupt);
  append = kAppend;
  append.entries[0].kind = 3;  // These bytes are no configuration.
  EXPECT_EQ(refusal(append), Errc::corrupt);

  EXPECT_EQ(decode_raft_message("").error().code, Errc::invalid);
  EXPECT_EQ(decode_raft_message("\x02").error().code, Errc::invalid);
  const SnapshotPiece beyond{{5, 9, 4, 1, {{1, "one:1", 1}}, 10}, 9, "a part"};
  EXPECT_EQ(decode_snapshot_piece(encode_snapshot_piece(beyond)).error().code, Errc::corrupt);
}

TEST(RaftMessageTest, StoredBatchesAreReadForEver) {
  const std::vector<std::string> payloads = {"first", "", std::string(300, 'x')};
  const std::string written = encode_batch(payloads);
  EXPECT_EQ(written.size() % 8, 0u);
  const std::string stored = tests::golden("containers/raft_batch_1.bin", written);
  EXPECT_EQ(written, stored);
  EXPECT_EQ(decode_batch(stored), payloads);
}

TEST(RaftMessageTest, StoredStatesAreReadForEver) {
  AppliedLog log;
  log.apply({"a", "b"});
  log.apply({"c"});
  log.keep_snapshot({core::Index{2}, 9, {"state", "rest"}});
  ASSERT_TRUE(log.truncate(core::Index{1}));
  const std::string stored = tests::golden("containers/raft_state_1.bin", log.encode());
  EXPECT_EQ(log.encode(), stored);
  AppliedLog restored;
  ASSERT_TRUE(restored.restore(stored));
  EXPECT_EQ(restored.read(core::Index{1}, 9), log.read(core::Index{1}, 9));
  EXPECT_EQ(restored.snapshot(), log.snapshot());
}

}  // namespace
}  // namespace adapters
