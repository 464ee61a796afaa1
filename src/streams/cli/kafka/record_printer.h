#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "streams/model/record/record_reader.h"

namespace app {

struct PrintOptions {
  bool keys = false;  // `key<TAB>value`.
  bool json = false;  // All there is to know of a record; wins.
  std::uint64_t most = std::numeric_limits<std::uint64_t>::max();
};

/// One record as a line, its newline included. A null is nothing in text and null in JSON; what is
/// no UTF-8 is replaced in JSON.
std::string line_of(std::int32_t partition, const stream::Record& record, const PrintOptions& how);

/// Prints the records of batches as they were fetched, and counts them.
class RecordPrinter {
 public:
  explicit RecordPrinter(const PrintOptions& options) : options_(options), left_(options.most) {}

  /// Those from `next` up to `stop`; `next` is then where to go on. A batch that is cut at the end
  /// is left for the next time.
  core::Result<void> print_batches(std::int32_t partition, std::string_view batches,
                                   std::int64_t stop, std::int64_t& next);

  bool is_full() const { return left_ == 0; }
  bool is_closed() const { return is_closed_; }  // Nobody reads stdout any more.

 private:
  core::Result<void> print_batch(std::int32_t partition, std::string_view batch, std::int64_t stop,
                                 std::int64_t next);

  PrintOptions options_;
  std::uint64_t left_;
  bool is_closed_ = false;
};

}  // namespace app
