#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "containers/model/drives/fence_plan.h"
#include "containers/model/handover/handover.h"
#include "containers/service/node_ports.h"
#include "containers/service/node_requests.h"

namespace drivers {

struct FenceRequest {
  container::FenceTarget target;
  using Reply = void;
  static constexpr NodeCall<OnlyField> kCall{NodeRequest::fence};
};

/// Has the storage carry out the fences that a leader needs. On every node it also serves
/// FenceRequest, so that a leader without access to the storage can delegate a fence.
class StorageFences {
 public:
  StorageFences(const ContainerNodePorts& ports, NodeRequests& requests, NodeRequests::View view);

  /// Starts the fences that are due. Adds a CompleteFence to the plan for each one that has
  /// succeeded, and the progress of the others to the plan's waits.
  void advance(const container::State& state, container::HandoverPlan& plan);

  std::function<void()> on_fenced = [] {};
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  struct Attempts {
    std::size_t count = 0;
    bool is_running = false;
    bool has_worked = false;
    core::Time again{};
    std::string problem;
  };
  using AttemptsPtr = std::shared_ptr<Attempts>;

  /// None: the fence has succeeded. Otherwise why not yet; the next attempt is started when due.
  std::optional<std::string> find_obstacle(const container::State& state,
                                           const container::FenceTarget& target);
  void advance_without_mount_rows(const container::State& state, container::HandoverPlan& plan);
  ports::Task<void> attempt(AttemptsPtr attempts, core::NodeId by, container::FenceTarget target,
                            std::string description);
  ports::Task<core::Result<void>> serve(FenceRequest request);

  const ContainerNodePorts& ports_;
  NodeRequests& requests_;
  NodeRequests::View view_;
  std::map<container::FenceTarget, AttemptsPtr> attempts_;
};

}  // namespace drivers
