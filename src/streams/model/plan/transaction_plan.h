#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "base/core/time.h"
#include "streams/model/producer/append_check.h"
#include "streams/model/record/marker.h"
#include "streams/model/state/view.h"

namespace stream {

/// What a batch that goes into `stream` has to do with transactions. Rule P24: one of a transaction
/// is taken only while the stream has a part in it, and it is not decided.
Standing standing_of(const View& view, core::StreamId stream, std::string_view batch);

/// A stream that lacks the marker of a transaction that is decided.
struct MarkerDebt {
  core::StreamId stream{};
  std::uint64_t number = 0;  // Of the transaction.
  Marker marker;
  bool operator==(const MarkerDebt&) const = default;
};

/// Who writes a marker: the owner of a partition, or the coordinator of groups whose stream it is.
enum class MarkerKind : std::uint8_t { partition, groups };

/// Those of the streams that `life` owns, at most `most`.
std::vector<MarkerDebt> plan_markers(const View& view, core::Life life, MarkerKind kind,
                                     std::size_t most);

/// Whether the stream still owes the marker. Who has waited since it was planned must ask: an
/// earlier word that it was written may have reached the log, and it would end the next
/// transaction.
bool is_owed(const View& view, core::StreamId stream, const Marker& marker);

/// Counts by its own clock, which nobody sets, how long transactions have been under way. A node
/// that begins to count later ends them later, never sooner.
class TransactionClock {
 public:
  /// Looks at up to `most` producers from `from` on, which then says where to go on. Returns the
  /// ends of transactions that have taken longer than their producers allow.
  std::vector<EndTransaction> look(const View& view, core::Life life, core::Time now,
                                   std::uint64_t& from, std::size_t most);

 private:
  struct Seen {
    std::uint64_t number = 0;
    core::Time since{};
  };
  std::map<std::uint64_t, Seen> seen_;  // By producer.
};

/// Where a look at all producers begins, and where it has come to its end.
inline constexpr std::uint64_t kFirstProducer = 1;
inline constexpr std::uint64_t kNoMoreProducers = 0;

/// Of up to `most` producers with a name from `from` on those that have not been heard of since
/// `used_ms`.
std::vector<std::uint64_t> idle_producers(const View& view, core::WallMs used_ms,
                                          std::uint64_t from, std::size_t most);

}  // namespace stream
