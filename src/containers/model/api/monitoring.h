#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "containers/model/api/common.h"

// The logs, health checks and resource use of containers, and exec sessions.

namespace api {

/// One line of a log route's response.
struct LogRecord {
  std::string time;  // RFC 3339 in UTC, with nine fractional digits.
  std::string instance;
  std::string node;
  OneOf<"stdout", "stderr", "notice"> stream;  // A notice is a message from the cluster.
  std::string text;                            // One line, without its line break.
  /// The line was too long for one record, and the instance's next record continues it.
  Defaulted<bool> partial{};
};

struct HealthCheck {
  Nullable<std::string> started_at;
  std::int64_t exit_code;
  std::string output;
};

struct InstanceHealth {
  OneOf<"none", "starting", "healthy", "unhealthy"> status;
  std::uint64_t failing_streak;
  std::vector<HealthCheck> checks{};
};

/// Unknown values are null.
struct ResourceUse {
  Nullable<double> cpu_percent{};  // 100 is one core, as in `docker stats`.
  Nullable<std::uint64_t> memory_bytes{};
};

struct InstanceStats {
  std::string id;
  Nullable<std::string> node{};
  Inline<ResourceUse> use{};
  Nullable<std::uint64_t> memory_limit_bytes{};
  Nullable<std::uint64_t> restarts{};
};

struct StackStats {
  std::vector<InstanceStats> instances;
  Strings warnings;
};

struct NodeStats {
  std::string name;
  double cpus;
  Inline<ResourceUse> use{};
  std::uint64_t memory_limit_bytes;
  Nullable<std::uint64_t> containers{};
  Nullable<std::uint64_t> restarts{};
};

struct ClusterStats {
  std::vector<NodeStats> nodes;
  Strings warnings;
};

/// A dimension of 0 is unknown.
struct TerminalSize {
  static constexpr bool kRefusesNull = true;
  Defaulted<InRange<0, 65535, std::uint16_t>> rows{};
  Defaulted<InRange<0, 65535, std::uint16_t>> columns{};
};

struct ExecRequest {
  Strings command;
  Defaulted<Strings> env{};
  Defaulted<std::string> user{};
  Defaulted<std::string> workdir{};
  Defaulted<bool> stdin_{};  // Without the underscore, it is a macro.
  Defaulted<bool> tty{};
  Inline<TerminalSize> size{};
};

}  // namespace api
