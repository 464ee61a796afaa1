#pragma once

#include <string>
#include <string_view>

#include "base/http/http_message.h"
#include "base/ports/task.h"

namespace drivers {

class Engine;
struct GroupCoordinator;

// Status that only one node has. The paths are reserved stream names, because nodes can reach only
// each other's stream listeners. A query with another node's ID gets a redirect, which the admin
// listener follows. Both functions run on the logic thread.

inline constexpr std::string_view kGroupReportPath = "/v1/stream/__groups";
inline constexpr std::string_view kCompactionReportPath = "/v1/stream/__ds/compaction";

/// The consumer groups that the node coordinates, with their lag.
ports::Task<core::HttpResponse> group_report(Engine& engine, GroupCoordinator& groups,
                                             std::string query);

/// The key compaction details of a topic's partitions that the node owns.
ports::Task<core::HttpResponse> compaction_report(Engine& engine, std::string query);

}  // namespace drivers
