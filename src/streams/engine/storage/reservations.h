#pragma once

#include <cstddef>
#include <set>

#include "base/core/ids.h"

namespace drivers {

/// Which ids of data objects this life has a use for: those that it reserved for an upload or a
/// merge that is under way. Whatever else the command log has as reserved by it is given up
/// (Caretaker).
class Reservations {
 public:
  /// The log is asked for an id. The view may have it before whoever asked hears which one it is.
  void ask() { asked_ += 1; }
  /// It answered, one way or the other; after `use`, if there is one.
  void settle() { asked_ -= 1; }

  void use(core::ObjectId id) { used_.insert(id); }
  void drop(core::ObjectId id) { used_.erase(id); }

  /// Nobody has, or will have, a use for this one.
  bool is_left(core::ObjectId id) const { return asked_ == 0 && !used_.contains(id); }

 private:
  std::size_t asked_ = 0;
  std::set<core::ObjectId> used_;
};

}  // namespace drivers
