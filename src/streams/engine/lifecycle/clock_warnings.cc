#include "streams/engine/lifecycle/clock_warnings.h"

#include <fmt/format.h>

#include <cstdint>
#include <cstdlib>

#include "base/core/encoding/duration.h"

namespace drivers {

std::string clock_jump_warning(core::WallMs jump_ms) {
  return fmt::format(
      "the wall clock jumped by {} {}; stream expiry ignores the new time until the clock has been "
      "stable for an hour, or until you run `clouduler admin believe-clock`",
      core::rounded_duration_text(static_cast<std::uint64_t>(std::abs(jump_ms))),
      jump_ms > 0 ? "forward" : "backward");
}

std::string clock_disagreement_warning(const std::vector<core::NodeId>& nodes) {
  std::string ids;
  for (const core::NodeId id : nodes) ids += (ids.empty() ? "" : ", ") + std::to_string(raw(id));
  return fmt::format(
      "this node's clock and the clock of node {} do not agree: no stream expires before they do, "
      "and nothing else is deleted by age",
      ids);
}

}  // namespace drivers
