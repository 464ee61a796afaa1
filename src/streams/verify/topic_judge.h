#pragma once

#include <vector>

#include "streams/verify/judge.h"
#include "streams/verify/testimony.h"

namespace app::verify {

/// Compares what clients were told with `stored`: all that a reader of committed records is shown
/// of the topic in the end.
Judgement judge_topic(const Testimony& testimony, std::vector<TopicRecord> stored);

}  // namespace app::verify
