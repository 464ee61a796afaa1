#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "containers/model/health/instance_judge.h"
#include "containers/model/health/quorum_watch.h"
#include "containers/model/health/service_watch.h"
#include "containers/service/api/moment.h"
#include "containers/service/modules/health/survival_watch.h"

namespace drivers {

/// Asks a node for the problems that only it can see.
using ProblemsRequest = NodeQuery<cluster::Problems, NodeRequest::problems>;

/// Keeps the list of the cluster's problems. Every node keeps its own, so that a node without a
/// quorum can report that, and a new leader has the list at once. Use it on the logic thread.
class HealthModule final : public Module {
 public:
  /// Returns the problems that only this node can see. It must not wait.
  using LocalProblems = std::function<cluster::Problems()>;

  HealthModule(ModuleContext context, ports::asio::any_io_executor worker, LocalProblems local);

  ports::Task<void> run() override;
  std::vector<Sample> samples() const override;

  /// Brings problems() up to date with the view. run() calls it once a second.
  void refresh();

  /// The most severe come first. Empty until the node has a view of the cluster.
  const cluster::Problems& problems() const { return problems_; }
  api::Resilience resilience() const { return survival_.resilience(); }
  const std::shared_ptr<const StackJudges>& judges() const { return judges_; }

 private:
  struct Stack {
    container::InstanceJudge judge;
    container::ServiceWatch services;
    cluster::Problems problems;
  };
  struct Report {
    core::Time asked{};     // For the last time.
    core::Time received{};  // Or when the node became reachable, until its first response.
    cluster::Problems problems{};
  };

  ports::Task<void> run_passes();
  ports::Task<void> run_polls();
  void watch_stacks(const ApiMoment& moment, bool has_view_changed);
  void watch_view(const ApiMoment& moment);
  /// Also makes reports_ follow the reachable nodes.
  cluster::Problems find_unreported_nodes(const ApiMoment& moment);

  const ModuleContext context_;
  const LocalProblems find_local_;
  SurvivalWatch survival_;
  container::QuorumWatch quorum_;
  std::map<std::string, Stack> stacks_;
  std::shared_ptr<const StackJudges> judges_;
  std::map<core::NodeId, Report> reports_;  // Of the other reachable nodes.
  core::Index watched_{};                   // The view of the last pass.
  core::Time watched_at_{};
  cluster::Problems in_view_;
  cluster::Problems local_;
  cluster::Problems problems_;
  std::set<std::string> logged_;
};

}  // namespace drivers
