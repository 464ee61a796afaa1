#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "streams/model/request.h"

namespace drivers {

/// Where in a block some of its batches begin, so that who wants a few records of it need not walk
/// past all that come before them, and gets no more than it wants.
class BlockMarks {
 public:
  /// `block`: whole batches that were checked.
  explicit BlockMarks(std::string_view block);

  /// `slice` has all of the block. Leaves it the batches around its first record, and as many
  /// behind them as `max_bytes` takes, about.
  void narrow(stream::BatchSlice& slice, std::size_t max_bytes) const;

 private:
  static constexpr std::size_t kDistance = std::size_t{16} << 10;

  struct Mark {
    core::Offset base = 0;
    std::size_t position = 0;
  };
  std::vector<Mark> marks_;  // The first one is the block's beginning.
};

}  // namespace drivers
