#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"

namespace stream {

// Kafka's transactions (docs/internals/kafka.md): who has one, and how it ended, is state of
// the command log. The owner of a stream sees there which of its streams lack a marker.

/// Of a producer's newest transaction.
enum class TransactionState : std::uint8_t {
  none,  // There was none since the producer got its id.
  ongoing,
  committing,  // Decided, but not all its streams say so yet.
  aborting,    // Likewise.
  committed,
  aborted,
};

/// A producer that has a name, its transactional id.
struct TransactionRow {
  std::string name;
  std::uint32_t epoch = 0;  // Whoever says an earlier one is fenced.
  /// The epoch that the producer had when it asked for this one by itself: it may ask again.
  std::optional<std::uint32_t> before{};
  std::uint64_t timeout_ms = 0;
  TransactionState state = TransactionState::none;
  std::uint64_t number = 0;  // Of its transactions, from 1 on.
  /// Ascending: where it may write; once it is decided, those that lack their marker.
  std::vector<core::StreamId> streams{};
  core::WallMs began_ms = 0;  // The transaction.
  core::WallMs used_ms = 0;   // Its producer was heard of last.
  bool operator==(const TransactionRow&) const = default;

  bool is_ending() const {
    return state == TransactionState::committing || state == TransactionState::aborting;
  }
};

/// A stream that is among those of a producer's transaction.
struct Participation {
  core::StreamId stream{};
  std::uint64_t producer = 0;
  auto operator<=>(const Participation&) const = default;
};

}  // namespace stream
