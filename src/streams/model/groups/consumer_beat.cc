#include "streams/model/groups/consumer_beat.h"

namespace stream {

ConsumerVerdict check_beat(const ConsumerBeat& beat) {
  ConsumerVerdict verdict;
  const auto refuse = [&verdict](GroupError error, std::string why) {
    verdict.error = error;
    verdict.why = std::move(why);
  };
  const bool joins = beat.epoch == ConsumerBeat::kJoins;
  const bool is_known = !beat.assignor || beat.assignor->empty() ||
                        *beat.assignor == kEvenAssignor || *beat.assignor == kRangeAssignor;
  if (beat.member.empty()) {
    refuse(GroupError::invalid_request, "the member ID must not be empty");
  } else if (beat.epoch < ConsumerBeat::kPauses) {
    refuse(GroupError::invalid_request, "invalid member epoch " + std::to_string(beat.epoch));
  } else if (joins && (!beat.rebalance_timeout || (!beat.topics && !beat.pattern))) {
    refuse(GroupError::invalid_request,
           "a joining member must specify its subscription and its rebalance timeout");
  } else if (joins && beat.owned && !beat.owned->empty()) {
    refuse(GroupError::invalid_request, "a joining member must not own any partitions");
  } else if (!is_known) {
    refuse(GroupError::unknown_assignor, "unsupported assignor: use uniform or range");
  } else if (beat.pattern) {
    const auto checked = check_pattern(beat.pattern->text);
    if (!checked) refuse(GroupError::invalid_pattern, checked.error().context);
  }
  return verdict;
}

}  // namespace stream
