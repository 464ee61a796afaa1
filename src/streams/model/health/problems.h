#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster/attempts.h"
#include "base/cluster/problem.h"
#include "streams/model/state/view.h"

namespace stream {

/// The observations of one node that are not in the view.
struct NodeEvidence {
  core::NodeId self{};
  core::Time now{};
  core::WallMs wall_ms = 0;
  core::Time heartbeat_interval{};
  core::Time node_timeout{};
  core::Time wal_stall_timeout = node_timeout;
  core::Time lease_ttl{};
  core::Time heartbeat_at{};  // When its newest heartbeat in the command log was sent.
  std::map<core::NodeId, core::Beats> missed_heartbeats{};
  std::map<core::Life, std::string> takeover_failures{};
  std::optional<core::Error> metadata_error{};
  std::optional<core::Time> metadata_full_at{};
  std::optional<core::Error> wal_error{};
  core::Time wal_stuck_for{};
  cluster::Attempts store{};  // The rounds of the log archive, which also run on an idle node.
  cluster::Attempts archive{};
  cluster::Attempts uploads{};
  std::uint64_t backlog_bytes = 0;
  std::uint64_t max_backlog_bytes = 0;
  std::vector<std::string> damage{};
  std::vector<std::string> losses{};
  std::optional<core::WallMs> certificate_ends_ms{};
  bool is_retention_paused = false;
  core::WallMs clock_jump_ms = 0;
  std::vector<core::NodeId> other_clocks{};  // The nodes whose time differs.
};

/// Several problems may have the same ID; see cluster::merge_problems.
cluster::Problems find_problems(const View& view, const NodeEvidence& seen);

/// A value of admin::NodeOverview::state.
const char* node_state(const View& view, const NodeEvidence& seen, core::NodeId node);

/// The fields `warnings` and `damage` of the admin API, from the result of find_problems().
std::vector<std::string> warnings_in(const cluster::Problems& problems);
std::vector<std::string> damage_in(const cluster::Problems& problems);

// The server log has the same texts as the problems.

inline constexpr const char* kRetentionPausedWarning =
    "retention is paused by --pause-retention: this node deletes nothing by age or size";
std::string clock_jump_warning(core::WallMs jump_ms);
std::string clock_disagreement_warning(const std::vector<core::NodeId>& nodes);

}  // namespace stream
