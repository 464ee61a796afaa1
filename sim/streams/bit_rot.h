#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/core/random.h"
#include "sim/streams/store.h"
#include "sim/streams/wal.h"

namespace sim {

/// Flips one bit of what is stored, one at a time, and flips it back when an operator has restored
/// the file from a copy.
class BitRot {
 public:
  BitRot(SimStore& store, SimWalStore& wals) : store_(store), wals_(wals) {}

  /// False: there is nothing that it could befall, or one is there already.
  bool strike_object(core::Random& random);
  bool strike_log(core::Random& random);

  /// What it was that is whole again; empty: nothing.
  std::string mend();

  bool is_there() const { return object_ || record_; }

 private:
  struct Spot {
    std::string name;
    std::uint64_t position = 0;
  };

  SimStore& store_;
  SimWalStore& wals_;
  std::optional<Spot> object_;
  std::optional<SimWalStore::Place> record_;
  std::uint64_t position_ = 0;  // In the record.
};

}  // namespace sim
