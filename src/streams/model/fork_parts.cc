#include "streams/model/fork_parts.h"

#include <algorithm>

namespace stream {

std::optional<core::Offset> inherited_until(const View& view, const StreamRow& row,
                                            core::Offset offset) {
  std::optional<core::Offset> until;
  for (const StreamRow* at = &row; at != nullptr && at->fork && offset < at->fork->offset;) {
    until = std::min(until.value_or(at->fork->offset), at->fork->offset);
    at = view.find(at->fork->parent);
  }
  return until;
}

}  // namespace stream
