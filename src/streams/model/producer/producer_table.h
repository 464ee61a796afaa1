#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "streams/model/producer/producer.h"

namespace stream {

/// Of ProducerState::open_from: there is no transaction.
inline constexpr core::Offset kNoTransaction = ~core::Offset{0};

/// The newest request accepted from one producer.
struct ProducerState {
  std::uint64_t epoch = 0;
  std::uint64_t sequence = 0;
  core::WallMs at_ms = 0;                   // When it was appended.
  core::Offset open_from = kNoTransaction;  // The first record of its transaction without a marker.
  /// A marker came since this table was begun: what an earlier one says of a transaction is over.
  /// Not stored.
  bool has_ended = false;
  bool operator==(const ProducerState&) const = default;
};

/// What an append is to the transaction of its producer.
struct TransactionStep {
  enum class Kind : std::uint8_t { none, writes, ends };
  Kind kind = Kind::none;
  core::Offset base = 0;  // Of the append.
  bool operator==(const TransactionStep&) const = default;
};

/// Producers are missing: the data object that told of them is damaged or gone.
struct ProducerLoss {
  core::WallMs at_ms = 0;      // None of their appends is later...
  core::WallMs newest_ms = 0;  // ...and none of the records has a later time of its own.
  bool operator==(const ProducerLoss&) const = default;
};

/// What one append changed, so that it can be taken back (ProducerTable::undo).
struct ProducerUndo {
  std::string id;  // Empty: it came from no producer.
  std::optional<ProducerState> state;
  core::WallMs newest_ms = 0;
  bool sets_stream_seq = false;
  std::optional<std::string> stream_seq;
};

/// What a stream remembers of those who append to it: the newest request of each idempotent
/// producer, and the last Stream-Seq. A producer is forgotten once it has not appended for long,
/// counted by the times of stored appends, so that every owner judges alike (P16). A pointer when
/// empty.
class ProducerTable {
 public:
  ProducerTable() = default;
  ProducerTable(const ProducerTable& other);
  ProducerTable& operator=(const ProducerTable& other);
  ProducerTable(ProducerTable&&) noexcept = default;
  ProducerTable& operator=(ProducerTable&&) noexcept = default;
  bool operator==(const ProducerTable& other) const;

  /// Null if that producer never appended, or not since `since_ms`.
  const ProducerState* find(std::string_view id, core::WallMs since_ms) const;

  /// The newest append of all: what the age of the others is counted from.
  core::WallMs newest_ms() const { return body_ == nullptr ? 0 : body_->newest_ms; }

  /// Part of what it knew was lost with the object that held it: of those it does not know, nobody
  /// can say whether they are new. Null if all is known, or if nothing was lost since `since_ms`:
  /// whoever could be missing would be forgotten by now.
  void note_loss(const ProducerLoss& loss) { body().loss = loss; }
  const ProducerLoss* find_loss(core::WallMs since_ms) const;
  bool has_loss() const { return body_ != nullptr && body_->loss.has_value(); }

  /// Where the producer's transaction begins that no marker has ended; kNoTransaction: nowhere.
  core::Offset open_from(std::string_view id) const;

  /// Drops what find() no longer finds, but for transactions that are open.
  void forget_before(core::WallMs since_ms);
  /// Drops what find_loss() no longer finds.
  void forget_loss_before(core::WallMs since_ms);
  /// Replaces each later date by `latest_ms`.
  void limit_dates(core::WallMs latest_ms);
  const std::optional<std::string>& stream_seq() const;

  /// Calls `visit(id, state)` for each producer.
  template <class Visit>
  void for_each(Visit visit) const {
    if (body_ == nullptr) return;
    for (const auto& [id, state] : body_->producers) visit(id, state);
  }

  std::size_t size() const { return body_ == nullptr ? 0 : body_->producers.size(); }
  bool empty() const { return body_ == nullptr; }

  /// Takes in an append that check_claim() accepted.
  ProducerUndo apply(const AppendIdentity& identity, core::WallMs at_ms,
                     const TransactionStep& step = TransactionStep());

  /// Takes in an append from the WAL, for a table that is then passed to take_later(). Unlike
  /// apply(), it keeps the append's time even in an empty table: earlier producers expire by it.
  ProducerUndo replay(const AppendIdentity& identity, core::WallMs at_ms,
                      const TransactionStep& step);

  /// Adds this table's state to a result of replay() on a later table, so that the result can be
  /// passed to undo() after take_later().
  void complete(ProducerUndo& later) const;

  /// Takes in all that was appended after what this one knows. What `later` had lost is what this
  /// one knows.
  void take_later(const ProducerTable& later);

  /// Takes back the newest apply() that was not taken back yet.
  void undo(ProducerUndo undo);

  /// Stored in the index of data objects (docs/internals/formats/data-object.md). Appends to `out`;
  /// an empty table is one byte.
  void encode(std::string& out) const;

  /// All of `bytes`. corrupt: they are no table. invalid: a newer build wrote them.
  static core::Result<ProducerTable> decode(std::string_view bytes);

 private:
  struct Body {
    std::map<std::string, ProducerState, std::less<>> producers;
    std::optional<std::string> stream_seq;
    core::WallMs newest_ms = 0;
    std::optional<ProducerLoss> loss;
    bool operator==(const Body&) const = default;
  };
  Body& body();
  void drop_empty_body();

  std::unique_ptr<Body> body_;
};

enum class ClaimVerdict : std::uint8_t {
  accept,
  duplicate,        // Accepted before.
  stale_epoch,      // The producer has a newer epoch.
  bad_epoch_start,  // A new epoch must begin at sequence 0.
  gap,              // Requests before this one are missing.
};

struct ClaimCheck {
  ClaimVerdict verdict = ClaimVerdict::accept;
  std::uint64_t epoch = 0;              // The producer's current one; if accepted, the claim's.
  std::uint64_t sequence = 0;           // Highest accepted one in it; if accepted, the claim's.
  std::uint64_t expected_sequence = 0;  // What a request in the claim's epoch must have (gap).
  bool operator==(const ClaimCheck&) const = default;
};

/// Whether a request that claims to be `claim` is new, a repeat, or out of order. Producers that
/// did not append since `since_ms` are as good as new: they begin at sequence 0 again.
ClaimCheck check_claim(const ProducerTable& table, const ProducerClaim& claim,
                       core::WallMs since_ms);

/// The same for a batch of a Kafka producer: its records have the sequences from `first` to
/// `claim.sequence`, which go on after 2^31 - 1 with 0. A producer that is not known begins
/// anywhere: what was known of it may have been forgotten.
ClaimCheck check_batch_claim(const ProducerTable& table, const ProducerClaim& claim,
                             std::uint64_t first, core::WallMs since_ms);

/// The id of a Kafka producer among those of a stream; no HTTP producer can have it.
std::string kafka_producer(std::int64_t id);
/// The other way around; none: it is HTTP's.
std::optional<std::int64_t> kafka_id_of(std::string_view producer);

}  // namespace stream
