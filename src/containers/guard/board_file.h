#pragma once

#include <string>

#include "base/core/result.h"
#include "containers/guard/board.h"

namespace guard {

/// The board, in a file that this process shares with whoever comes after it. Held by one guard at
/// a time; for good, as the process has nothing to do without it.
///
/// conflict: another guard has it. unavailable: the system refuses.
struct BoardFile {
  Board* board = nullptr;
  bool is_new = false;  // Nothing is known: the machine was off, or another version wrote it.

  static core::Result<BoardFile> open(const std::string& path);
};

}  // namespace guard
