#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "streams/model/loss/lost_records.h"
#include "streams/protocol/admin/damage.h"

namespace drivers {

class LocalNode;

struct AbandonObjectsRequest {
  core::ObjectId from{};      // The first object ID to check.
  bool accepts_loss = false;  // Otherwise nothing is changed.
  core::Time timeout{};       // Nothing is proposed after this time.
};

struct AbandonObjectsPage {
  std::uint64_t checked = 0;
  std::vector<admin::DamagedObject> objects{};
  std::vector<stream::LostRange> ranges{};
  std::optional<core::ObjectId> next{};  // The next request's `from`; none after the last object.
};

/// Checks the next few data objects, and abandons their unreadable records. It holds nothing
/// between calls, and any call can be repeated on any node.
///
/// conflict: the loss is accepted, but the format level cannot record it.
ports::Task<core::Result<AbandonObjectsPage>> abandon_objects(const LocalNode& local,
                                                              AbandonObjectsRequest request);

}  // namespace drivers
