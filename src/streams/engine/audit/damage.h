#pragma once

#include "base/core/result.h"

namespace drivers {

/// Whether a read failed because of the stored data, and not because the store was unreachable.
inline bool is_damage(const core::Error& error) {
  using core::Errc;
  return error.code == Errc::corrupt || error.code == Errc::not_found ||
         error.code == Errc::invalid || error.code == Errc::conflict;
}

}  // namespace drivers
