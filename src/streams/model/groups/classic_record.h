#pragma once

#include <map>
#include <string>

#include "base/core/time.h"
#include "streams/model/groups/group.h"
#include "streams/model/groups/group_record.h"

namespace stream {

// Converts between a group of the classic protocol and its record:
// docs/internals/formats/consumer-groups.md.

/// The group's current generation. `assignments`, by member, replaces the members' own if given.
StoredGroup record_of(const Group& group, core::WallMs at_ms,
                      const std::map<std::string, std::string>* assignments = nullptr);

/// The group that `record` describes. Its members' sessions start at `now`.
Group group_of(const StoredGroup& record, core::Time now);

}  // namespace stream
