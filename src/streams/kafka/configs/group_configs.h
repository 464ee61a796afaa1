#pragma once

#include <optional>
#include <string>
#include <vector>

#include "streams/engine/local_node.h"
#include "streams/kafka/configs/resource_error.h"
#include "streams/model/groups/group_settings.h"
#include "streams/protocol/kafka/configs.h"

namespace drivers {

// Group configurations are in the command log, so every node serves them, whichever node
// coordinates the group.

/// Returns a group's configuration with synonyms. `settings` is null if nothing is set.
std::vector<kafka::ConfigEntry> group_config_entries(const stream::GroupSettings* settings,
                                                     const stream::ConsumerLimits& limits);

struct GroupConfigChange {
  kafka::AlterConfigsRequest::Resource resource;
  bool replaces = false;
  bool validate_only = false;
};

/// Applies all of the changes or none. After REQUEST_TIMED_OUT the outcome is unknown.
ports::Task<std::optional<ResourceError>> alter_group_config(const LocalNode& local,
                                                             stream::ConsumerLimits limits,
                                                             GroupConfigChange change);

}  // namespace drivers
