#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "containers/model/logs/log_record.h"

namespace ports {

/// The part of a container's log to read. `tail` applies before `since_ns`.
struct LogRange {
  std::optional<std::uint32_t> tail = std::nullopt;  // The number of last records; none: all.
  std::int64_t since_ns = 0;
  bool follows = false;            // Also returns new records, until the container exits.
  bool keeps_line_breaks = false;  // Each record's text ends exactly as the container wrote it.
};

/// An open log. The container runtime holds back the records that have not been read yet, also
/// after the container is removed. Destroying the object closes the log.
class OpenLog {
 public:
  OpenLog() = default;
  OpenLog(const OpenLog&) = delete;
  OpenLog& operator=(const OpenLog&) = delete;
  virtual ~OpenLog() = default;

  /// Waits for the next few records; empty at the end. Honors cancellation. A log that follows may
  /// end before the container's last records, so read the log again afterwards.
  virtual Task<core::Result<std::vector<container::LogRecord>>> read() = 0;
};

/// Reads the logs of this machine's containers, with timestamps. Used on the logic thread.
class ContainerLogs {
 public:
  ContainerLogs() = default;
  ContainerLogs(const ContainerLogs&) = delete;
  ContainerLogs& operator=(const ContainerLogs&) = delete;
  virtual ~ContainerLogs() = default;

  /// not_found: the container is gone or being removed. invalid: its log driver cannot be read.
  /// Other errors may be temporary.
  virtual Task<core::Result<std::unique_ptr<OpenLog>>> open_log(std::string id, LogRange range) = 0;
};

}  // namespace ports
