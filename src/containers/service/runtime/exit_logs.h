#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "containers/model/logs/log_queue.h"
#include "containers/model/state/state.h"
#include "containers/ports/container_logs.h"

namespace drivers {

/// The end of one container's log.
struct SavedLog {
  container::Run run;
  std::string container_id;
  container::LogQueue lines = {};
  bool is_truncated = false;  // Earlier lines may be missing.

  /// At most `count` records from the end, as text.
  std::string text(std::uint32_t count) const;
};

/// Keeps the last lines of containers that this node removes, because Docker deletes a log with its
/// container. The lines stay in memory until their service is removed or a limit is reached.
class ExitLogs {
 public:
  // Per container: enough for a stack trace and the lines that led to it.
  static constexpr std::uint32_t kMaxLines = 1000;
  static constexpr std::size_t kMaxBytes = std::size_t{256} << 10;
  // A crash loop must not displace the logs of other instances.
  static constexpr std::size_t kMaxPerInstance = 5;
  static constexpr std::size_t kMaxTotalBytes = std::size_t{16} << 20;

  explicit ExitLogs(ports::ContainerLogs& reader) : reader_(reader) {}

  /// The logs of the containers that still exist.
  ports::ContainerLogs& reader() const { return reader_; }

  /// Call before removing the container. Saving a container again replaces its lines. If the log
  /// cannot be read, the instance's older logs are dropped, so that none is mistaken for the last.
  ports::Task<void> save(container::Run run, std::string container_id);

  /// Reads the end of a container's log without keeping it.
  ports::Task<core::Result<SavedLog>> read(container::Run run, std::string container_id);

  /// At most `lines` lines from the end of the log of the run's last removed container.
  std::optional<std::string> find(const container::Run& run, std::uint32_t lines) const;

  /// Oldest first.
  const std::list<SavedLog>& saved() const { return logs_; }

  /// Counts a restart that kept the container, and therefore its log.
  void count_rerun(const container::Run& run) { replaced_[run].count += 1; }

  /// The number of reruns and saved containers of a current run, not counting `except_id`.
  std::uint64_t replaced_containers(const container::Run& run, const std::string& except_id) const;

  /// Drops the logs of services that no longer exist, and the counts of runs that left `node`.
  void prune(const container::State& state, core::NodeId node);

 private:
  struct Replaced {
    std::uint64_t count = 0;
    std::string last_id;
  };

  void keep(SavedLog log);

  ports::ContainerLogs& reader_;
  std::list<SavedLog> logs_;
  std::map<container::Run, Replaced> replaced_;
};

}  // namespace drivers
