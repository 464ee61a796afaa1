#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/core/result.h"

namespace adapters {

// What members of a raft group tell each other, docs/internals/raft.md. The sender is known from
// the connection, so no message names it. Fields are only ever appended.

// Kinds of entries and roles of members, as the library numbers them.
constexpr std::uint8_t kRaftCommand = 1;
constexpr std::uint8_t kRaftBarrier = 2;
constexpr std::uint8_t kRaftConfiguration = 3;
constexpr std::uint8_t kRaftStandby = 0;  // Receives the log and has no vote.
constexpr std::uint8_t kRaftVoter = 1;
constexpr std::uint8_t kRaftSpare = 2;  // Receives nothing. Only earlier releases write this role.

/// One entry of raft's own log.
struct RaftEntry {
  std::uint64_t term = 0;
  std::uint8_t kind = 0;
  std::string data;
  bool operator==(const RaftEntry&) const = default;
};

/// From the leader: the entries that follow `previous_index`, or none as a sign of life.
struct AppendEntries {
  std::uint64_t term = 0;
  std::uint64_t previous_index = 0;
  std::uint64_t previous_term = 0;
  std::uint64_t committed = 0;
  std::vector<RaftEntry> entries;
  bool operator==(const AppendEntries&) const = default;

  std::uint64_t last_index() const { return previous_index + entries.size(); }
  std::uint64_t last_term() const { return entries.empty() ? previous_term : entries.back().term; }
};

struct AppendResult {
  std::uint64_t term = 0;
  std::uint64_t rejected = 0;    // 0: taken. Otherwise the index that did not fit.
  std::uint64_t last_index = 0;  // Taken: durable and the same as the leader's up to here.
  bool operator==(const AppendResult&) const = default;
};

struct VoteRequest {
  std::uint64_t term = 0;
  std::uint64_t last_index = 0;
  std::uint64_t last_term = 0;
  bool is_trial = false;  // Asks whether it would win, and changes nothing ("pre-vote").
  bool operator==(const VoteRequest&) const = default;
};

struct VoteResult {
  std::uint64_t term = 0;
  bool is_granted = false;
  bool is_trial = false;
  bool operator==(const VoteResult&) const = default;
};

// The next two are dropped by earlier programs.

/// After a start, to all members: how far the log goes.
struct Greeting {
  std::uint64_t term = 0;
  std::uint64_t last_index = 0;
  bool operator==(const Greeting&) const = default;
};

/// To a member whose log ends before an entry that is committed, and that it has said to have.
struct Reminder {
  std::uint64_t term = 0;
  std::uint64_t last_index = 0;
  bool operator==(const Reminder&) const = default;
};

using RaftMessage =
    std::variant<AppendEntries, AppendResult, VoteRequest, VoteResult, Greeting, Reminder>;

/// A member in a stored configuration.
struct RaftServer {
  std::uint64_t id = 0;
  std::string address;
  std::uint8_t role = 0;
  bool operator==(const RaftServer&) const = default;
};

/// What a snapshot stands for.
struct SnapshotHead {
  std::uint64_t term = 0;  // Of the leader that sends it.
  std::uint64_t last_index = 0;
  std::uint64_t last_term = 0;
  std::uint64_t configuration_index = 0;
  std::vector<RaftServer> servers;
  std::uint64_t size = 0;  // Of all its bytes.
  bool operator==(const SnapshotHead&) const = default;
};

/// Snapshots travel in pieces, each asked for as a question: the next one leaves when this one was
/// answered.
struct SnapshotPiece {
  SnapshotHead head;
  std::uint64_t position = 0;  // Of `bytes` in the whole.
  std::string bytes;
  bool operator==(const SnapshotPiece&) const = default;
};

constexpr std::size_t kSnapshotPiece = std::size_t{1} << 20;
constexpr std::uint64_t kLongestSnapshot = std::uint64_t{4} << 30;

std::string encode_raft_message(const RaftMessage& message);
std::string encode_snapshot_piece(const SnapshotPiece& piece);

/// corrupt: it makes no sense; the line says where and why. invalid: of another version.
core::Result<RaftMessage> decode_raft_message(std::string_view bytes);
core::Result<SnapshotPiece> decode_snapshot_piece(std::string_view bytes);

/// A command of raft's log: a batch of the command log, which is there as a whole or not at all.
/// Its length is a multiple of 8, as the library demands without saying so.
std::string encode_batch(const std::vector<std::string>& payloads);
core::Result<std::vector<std::string>> decode_batch(std::string_view bytes);

}  // namespace adapters
