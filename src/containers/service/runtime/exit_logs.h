#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "containers/model/state/state.h"
#include "containers/ports/container_engine.h"

namespace drivers {

/// The last log lines of each instance's most recently exited container. A restart removes that
/// container together with its log. Kept in memory, while the run stays on this node.
class ExitLogs {
 public:
  static constexpr std::uint32_t kMaxLines = 100;
  static constexpr std::size_t kMaxBytes = 16 * 1024;

  explicit ExitLogs(ports::ContainerEngine& engine) : engine_(engine) {}

  /// Call before removing the container. If its log cannot be read, nothing is kept for the run.
  ports::Task<void> save(container::Run run, std::string container_id);

  /// At most `lines` lines, from the end.
  std::optional<std::string> find(const container::Run& run, std::uint32_t lines) const;

  /// Drops the logs of runs that `node` no longer has.
  void prune(const container::State& state, core::NodeId node);

 private:
  ports::ContainerEngine& engine_;
  std::map<container::Run, std::string> logs_;
};

}  // namespace drivers
