#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ports/command_log.h"
#include "base/ports/timers.h"
#include "streams/engine/audit/rollback_marker.h"
#include "streams/ports/object_store.h"

namespace drivers {

/// Wraps a shared command log and makes a rollback outlive the process that notices it.
///
/// It tracks the newest entry that is not idle, as a heartbeat is. When the log loses an entry that
/// this node has seen, it stores that position as a rollback marker before it returns the result
/// that stops the node. A log that lost only heartbeats still contains the position, so nodes may
/// start on it.
///
/// After a change of the log's server, it writes only heartbeats and fences until the node has
/// compared the log with the stores. Other writes fail as unavailable.
class RecordingLog final : public ports::CommandLog {
 public:
  struct Hooks {
    std::function<core::ClusterIdentity()> cluster;
    std::function<void(const std::string&)> log_line;
    /// See RollbackGuard::is_server_checked.
    std::function<bool()> is_server_checked = [] { return true; };
  };

  RecordingLog(ports::CommandLog& log, ports::ObjectStore& store, ports::Timers& timers,
               core::NodeId node, Hooks hooks);

  ports::Task<core::Result<core::Index>> append(std::vector<std::string> batch,
                                                ports::LogSpace space) override;
  ports::Task<core::Result<std::vector<ports::LogEntry>>> read(core::Index after,
                                                               std::size_t limit) override;
  ports::Task<core::Result<std::optional<ports::LogSnapshot>>> load_snapshot() override;
  ports::Task<core::Result<void>> wait(core::Index after) override { return log_.wait(after); }
  ports::Task<core::Result<void>> store_snapshot(ports::LogSnapshot snapshot) override;
  ports::Task<core::Result<void>> truncate(core::Index upto) override;
  std::uint64_t server_changes() const override { return log_.server_changes(); }

 private:
  ports::Task<core::Result<core::Index>> append_if_allowed(const std::vector<std::string>& batch,
                                                           ports::LogSpace space);
  void advance(const std::string& payload, std::uint64_t checksum);
  void advance_over_own();
  core::Result<void> follow(const std::vector<ports::LogEntry>& entries);
  ports::Task<void> record_failure();
  ports::Task<void> put_marker(std::string name, std::string why);

  ports::CommandLog& log_;
  ports::ObjectStore& store_;
  ports::Timers& timers_;
  const core::NodeId node_;
  const Hooks hooks_;
  LogPosition end_;                         // Every entry up to here was seen.
  LogPosition last_change_;                 // The newest of those entries that is not idle.
  std::map<core::Index, std::string> own_;  // Appended after entries that were not read yet.
  std::optional<core::Error> failure_;
  std::optional<core::Time> marker_deadline_;
  bool is_marker_settled_ = false;
};

}  // namespace drivers
