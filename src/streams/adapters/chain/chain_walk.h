#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/adapters/chain/chain_object.h"
#include "streams/ports/object_store.h"

namespace adapters {

/// One life's chain as it stands in the store.
struct Chain {
  struct Link {
    std::uint64_t number = 0;
    std::uint64_t sequence = 0;
    std::uint64_t length = 0;  // Of the payload.
  };
  std::vector<Link> links;  // Records, in order.
  ports::WalOrigin origin;
  bool is_sealed = false;
  bool is_removed = false;            // Marked as no longer needed.
  std::optional<std::uint64_t> seal;  // Its number, where it is known.
  // What comes next, if it is not sealed.
  std::uint64_t next_number = 0;
  std::uint64_t next_sequence = 0;
  std::uint32_t previous = 0;
  std::uint64_t first = 0;
  /// Whole objects that were read for their headers' sake, by number: not all, as memory goes.
  std::map<std::uint64_t, core::Bytes> objects;
  std::uint64_t trimmed = 0;  // See ports::WalStore::trimmed_records.

  std::uint64_t length() const { return trimmed + links.size(); }
};

/// Reads the headers of a chain and follows it to its end. Each object says where the next one
/// stands, so what lies elsewhere (void numbers, late arrivals below the first needed one) is not
/// looked at.
///
/// not_found: there is no chain. corrupt: an object inside the chain is missing, or its header is
/// damaged in both places, or it does not belong to the one before it; the error names it. invalid:
/// a newer build wrote it.
class ChainWalk : public std::enable_shared_from_this<ChainWalk> {
 public:
  /// Objects are read whole, and kept for a replay, up to so many bytes of all together.
  ChainWalk(ports::ObjectStore& store, const WalOwner& owner, std::uint64_t most_kept)
      : store_(store), owner_(owner), room_(most_kept) {}

  /// May be repeated; reads only what is new. Call it through a shared_ptr: reads under way share
  /// the walk, and go on when it is cancelled.
  ports::Task<core::Result<Chain>> follow();

  /// What the newest objects said when it was last followed, though it may have failed since.
  struct Newest {
    std::uint64_t record = 0;        // Highest number of a record.
    std::uint64_t beyond_seals = 0;  // Above every seal's number; 0: there is none.
    std::uint64_t first = 0;         // Nothing below this number is needed.
    std::uint64_t confirmed = 0;     // All of the chain below was durable.
  };
  /// None if they could not be read.
  const std::optional<Newest>& newest() const { return newest_; }

  /// If the last listing had records or seals, not_found means that one was deleted since then.
  bool has_listed_objects() const { return !sizes_.empty(); }

 private:
  using Header = core::Result<ChainHeader>;

  ports::Task<core::Result<void>> list(Chain& chain);
  ports::Task<core::Result<void>> read_origin(Chain& chain);
  ports::Task<core::Result<void>> look_at_newest(Chain& chain);
  ports::Task<Header> header_of(std::uint64_t number);
  ports::Task<Header> read_header(std::uint64_t number);
  ports::Task<Header> read_whole(std::uint64_t number);
  ports::Task<core::Result<core::Bytes>> read_part(std::string name, std::uint64_t position,
                                                   std::uint64_t length);
  core::Result<ChainHeader> check_header(std::uint64_t number, std::string_view front,
                                         std::string_view back) const;
  ports::Task<void> read_ahead(std::uint64_t from);
  std::uint64_t max_sequence_at(std::uint64_t number) const;
  core::Result<void> check_missing(const Chain& chain) const;
  core::Result<void> add(Chain& chain, const ChainHeader& header, bool is_first) const;

  ports::ObjectStore& store_;
  const WalOwner owner_;
  std::map<std::uint64_t, std::uint64_t> sizes_;  // By number.
  std::optional<Newest> newest_;
  std::map<std::uint64_t, Header> headers_;  // Read ahead.
  std::uint64_t room_;                       // For more of the following.
  std::map<std::uint64_t, core::Bytes> objects_;
};

}  // namespace adapters
