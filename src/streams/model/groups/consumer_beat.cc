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
    refuse(GroupError::invalid_request, "a member needs an id");
  } else if (beat.epoch < ConsumerBeat::kPauses) {
    refuse(GroupError::invalid_request, "there is no epoch " + std::to_string(beat.epoch));
  } else if (joins && (!beat.rebalance_timeout || (!beat.topics && !beat.pattern))) {
    refuse(GroupError::invalid_request, "who joins says which topics it wants, and its timeout");
  } else if (joins && beat.owned && !beat.owned->empty()) {
    refuse(GroupError::invalid_request, "who joins has no partitions yet");
  } else if (!is_known) {
    refuse(GroupError::unknown_assignor, "assignors are uniform and range");
  } else if (beat.pattern) {
    const auto checked = check_pattern(beat.pattern->text);
    if (!checked) refuse(GroupError::invalid_pattern, checked.error().context);
  }
  return verdict;
}

}  // namespace stream
