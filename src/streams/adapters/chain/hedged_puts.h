#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ports/timers.h"
#include "streams/adapters/chain/hedge_policy.h"
#include "streams/ports/object_store.h"

namespace adapters {

/// Creates the objects of a chain, and sends a slow request again beside the first. At most one of
/// them creates the object, and all carry the same bytes.
///
/// An attempt that loses is not cancelled, because the store might still carry it out. It goes on
/// after this object is destroyed, so the store and the timers must outlive the executor's work.
class HedgedPuts {
 public:
  /// Without `least_delay`, every call makes exactly one request.
  HedgedPuts(ports::asio::any_io_executor executor, ports::ObjectStore& store,
             ports::Timers& timers, std::optional<core::Time> least_delay);

  /// As ObjectStore::put_if_absent. conflict: the object may be that of another attempt. An error
  /// that promises no effect is returned only after all attempts have ended without one.
  ports::Task<core::Result<void>> put(std::uint64_t number, std::string name,
                                      std::vector<core::Bytes> parts);

  /// The lowest number with an attempt in flight, which would create a deleted object again.
  std::optional<std::uint64_t> lowest_in_flight() const;

 private:
  struct Shared {
    HedgePolicy policy;
    std::multiset<std::uint64_t> in_flight{};
  };
  struct Race;
  using Races = std::list<std::shared_ptr<Race>>;

  ports::Task<core::Result<void>> race(Races::iterator entry);
  void start_attempt(const std::shared_ptr<Race>& race);
  static ports::Task<void> attempt(ports::ObjectStore& store, ports::Timers& timers,
                                   std::shared_ptr<Shared> shared, std::shared_ptr<Race> race);

  ports::asio::any_io_executor executor_;
  ports::ObjectStore& store_;
  ports::Timers& timers_;
  std::shared_ptr<Shared> shared_;  // Null: no hedging.
  // The races that a caller waits for. A race holds its suspended caller, which must not own it.
  Races races_;
};

}  // namespace adapters
