#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/state/instance_key.h"
#include "containers/ports/container_stats.h"
#include "containers/service/node_call.h"

namespace drivers {

/// A run that is placed on the node, or that is leaving it and still has a running container.
struct RunUsage {
  container::Run run = {};
  bool is_running = false;
  std::uint64_t restarts = 0;
  // None: the run has no running container, or the container could not be measured.
  std::optional<std::uint64_t> millicores = std::nullopt;
  std::optional<std::uint64_t> cpu_ns = std::nullopt;
  std::optional<std::uint64_t> memory_bytes = std::nullopt;
  std::optional<std::uint64_t> memory_limit_bytes = std::nullopt;
};

struct NodeUsage {
  std::vector<RunUsage> runs = {};
  std::string problem = {};  // Why measurements are missing.
};

struct UsageRequest {
  std::string stack = {};  // Empty: all stacks.
  using Reply = NodeUsage;
  static constexpr NodeCall<Alternative> kCall{NodeRequest::stats, 0};
};

struct HealthRequest {
  container::Run run = {};
  using Reply = ports::HealthReport;
  static constexpr NodeCall<Alternative> kCall{NodeRequest::stats, 1};
};

}  // namespace drivers
