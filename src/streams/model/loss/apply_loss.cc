#include <algorithm>

#include "streams/model/features.h"
#include "streams/model/loss/lost_records.h"
#include "streams/model/state/apply_areas.h"

namespace stream {

cmdlog::Outcome apply_one(View& state, const AbandonRecords& command) {
  using cmdlog::Verdict;
  const auto is_valid = [](const ExtentLoss& loss) { return is_well_formed(loss); };
  if (!state.nodes.cluster.supports(feature::kRecordedLoss) ||
      !std::ranges::all_of(command.losses, is_valid)) {
    return {.verdict = Verdict::invalid};
  }
  const bool changes = abandon_extents(state, command.losses) > 0;
  return {.verdict = changes ? Verdict::applied : Verdict::redundant};
}

}  // namespace stream
