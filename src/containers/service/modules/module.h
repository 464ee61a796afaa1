#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/cluster/problem.h"
#include "base/core/plausible_time.h"
#include "base/core/random.h"
#include "base/drivers/metrics_text.h"
#include "base/ports/timers.h"
#include "containers/model/reconcile/found.h"
#include "containers/model/secret/secret_box.h"
#include "containers/ports/container_engine.h"
#include "containers/service/node_requests.h"
#include "containers/service/service.h"

namespace drivers {

/// The parts of a node that a module uses. They outlive it. Only `timers` and `secrets` may be used
/// outside the logic thread.
struct ModuleContext {
  ports::asio::any_io_executor logic;
  ports::Timers& timers;
  core::Random& random;
  ContainerService& service;
  NodeRequests& requests;
  ports::ContainerEngine& engine;
  container::SecretBox secrets;
  /// This node's containers, as of the reconciler's latest list.
  std::function<const std::vector<container::Found>&()> containers;
  std::function<void(const std::string&)> log_line;
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};
  /// As Reconciler::set_attached().
  std::function<void(const std::string&, bool)> set_attached = {};
  /// As ports::Consensus::has_room().
  std::function<ports::Task<core::Result<bool>>()> has_log_room = {};
  /// Sets NodeFacts::is_disk_full.
  std::function<void(bool)> set_disk_full = {};
  /// The time by which data is dated and deleted.
  std::function<core::PlausibleTime()> plausible_now = {};
};

/// A group of operator commands, such as exec or logs: its handlers, its requests between nodes
/// and its background work. Failover never waits for a module.
class Module {
 public:
  Module() = default;
  Module(const Module&) = delete;
  Module& operator=(const Module&) = delete;
  virtual ~Module() = default;

  /// Background work on the logic thread. It is cancelled when the node stops.
  virtual ports::Task<void> run() { co_return; }

  /// Takes the measurements for the next call of samples(), on the logic thread.
  virtual ports::Task<void> refresh_samples() { co_return; }

  /// Samples for /metrics. Called on the logic thread.
  virtual std::vector<Sample> samples() const { return {}; }

  /// The problems that only this module knows of. The health module calls it on the logic thread,
  /// once a second, so it must return what is known and wait for nothing.
  virtual cluster::Problems find_problems() { return {}; }
};

}  // namespace drivers
