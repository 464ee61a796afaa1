#pragma once

#include <vector>

#include "streams/protocol/kafka/client/records.h"
#include "streams/verify/testimony.h"

namespace app::verify {

/// What a consumer of committed records keeps of an answer: those from `next` on that are neither
/// aborted nor markers. `next` moves behind the last whole batch. corrupt: one is damaged.
core::Result<std::vector<TopicRecord>> committed_records(const kafka::Fetched& fetched,
                                                         std::int64_t& next);

}  // namespace app::verify
