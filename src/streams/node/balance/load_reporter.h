#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "streams/engine/engine.h"
#include "streams/model/balance/balance_trigger.h"
#include "streams/model/balance/traffic_meter.h"

namespace drivers {

/// Keeps this node's timeouts and traffic in the command log up to date. It proposes only
/// significant changes, so an idle or steady node adds no entries.
class LoadReporter {
 public:
  /// Starts measuring. `engine` must outlive this.
  LoadReporter(Engine& engine, stream::NodeTimeouts timeouts, core::Time window);

  /// Call several times per window, and only at a format level that supports balancing.
  ports::Task<void> report();

 private:
  std::optional<stream::TrafficSample> finish_window(const stream::View& view);
  stream::NodeTraffic current_traffic(const stream::View& view, stream::NodeTraffic reported);
  bool is_upload_failing();

  Engine& engine_;
  const stream::NodeTimeouts timeouts_;
  const core::Time window_;
  // Shared with the engine's callback, which outlives this.
  std::shared_ptr<stream::TrafficMeter> meter_ = std::make_shared<stream::TrafficMeter>();

  // At the start of the current window:
  core::Time window_start_{0};
  stream::Membership membership_;
  std::uint64_t moves_ = 0;

  // When uploads last worked:
  std::uint64_t uploads_ = 0;
  std::uint64_t upload_failures_ = 0;
};

}  // namespace drivers
