#include "streams/engine/storage/block_marks.h"

#include <algorithm>

#include "streams/model/record/record_batch.h"

namespace drivers {

BlockMarks::BlockMarks(std::string_view block) {
  for (std::size_t at = 0; at < block.size();) {
    const auto header = stream::peek_batch(block.substr(at));
    if (!header) return;  // Whoever reads it says so.
    if (marks_.empty() || at >= marks_.back().position + kDistance) {
      marks_.push_back({header->base, at});
    }
    at += header->size;
  }
}

void BlockMarks::narrow(stream::BatchSlice& slice, std::size_t max_bytes) const {
  const auto next =
      std::upper_bound(marks_.begin(), marks_.end(), slice.first,
                       [](core::Offset offset, const Mark& mark) { return offset < mark.base; });
  if (next == marks_.begin()) return;
  const std::size_t from = std::prev(next)->position;
  const auto last = std::find_if(next, marks_.end(), [&](const Mark& mark) {
    return mark.position - from >= max_bytes || mark.base >= slice.end;
  });
  const std::size_t until = last == marks_.end() ? slice.batches.size() : last->position;
  slice.batches = slice.batches.slice(from, until - from);
  if (last != marks_.end()) slice.end = std::min(slice.end, last->base);
}

}  // namespace drivers
