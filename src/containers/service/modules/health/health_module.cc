#include "containers/service/modules/health/health_module.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/drivers/problem_report.h"
#include "base/ports/concurrency.h"
#include "containers/model/health/cluster_problems.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/model/notifications/problem_watch.h"
#include "containers/service/api/json/stack_json.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/node_poll.h"

namespace drivers {
namespace {

namespace problem = container::problem;

constexpr core::Time kHealthPassInterval = std::chrono::seconds(1);
constexpr core::Time kProblemPollInterval = std::chrono::seconds(10);
constexpr core::Time kProblemPollTimeout = std::chrono::seconds(3);
constexpr core::Time kMaxProblemReportAge = std::chrono::seconds(25);  // Two polls have failed.
constexpr std::size_t kMaxLocalProblems = 100;                         // Bounds a report.

/// The problems that the node's status shows.
cluster::Problems status_problems(const ApiMoment& moment) {
  const std::string self = node_name(*moment.view, moment.status.self);
  cluster::Problems found = moment.status.clock_problems;
  for (cluster::Problem& clocks : found)
    clocks.text = fmt::format("on node {}, {}", self, clocks.text);
  if (!moment.status.has_quorum) {
    add(found, problem::kNoQuorum, "",
        fmt::format(
            "node {} has no quorum, so it stops its containers and its information is stale",
            self));
    return found;
  }
  for (const auto& [id, probe] : moment.status.probes) {
    const auto node = moment.view->nodes.find(id);
    if (node == moment.view->nodes.end() || !node->second.is_reachable || probe.problem.empty()) {
      continue;
    }
    add(found, problem::kNodeImpaired, node->second.name,
        fmt::format("node {}: {}", node->second.name, probe.problem));
  }
  return found;
}

}  // namespace

HealthModule::HealthModule(ModuleContext context, ports::asio::any_io_executor worker,
                           LocalProblems local)
    : context_(std::move(context)),
      find_local_(std::move(local)),
      survival_(context_, std::move(worker)) {
  context_.requests.handle<ProblemsRequest>(
      [this](core::NodeId, ProblemsRequest) { return local_; });
}

ports::Task<void> HealthModule::run() {
  return ports::both_of(run_passes(), ports::both_of(run_polls(), survival_.run()));
}

std::vector<Sample> HealthModule::samples() const {
  return problem_samples("clouduler_container_", problems_);
}

ports::Task<void> HealthModule::run_passes() {
  for (;;) {
    refresh();
    co_await context_.timers.sleep_until(context_.timers.now() + kHealthPassInterval);
  }
}

ports::Task<void> HealthModule::run_polls() {
  for (;;) {
    co_await context_.timers.sleep_until(context_.timers.now() + kHealthPassInterval);
    std::set<core::NodeId> due;
    for (auto& [id, report] : reports_) {
      if (context_.timers.now() < report.asked + kProblemPollInterval) continue;
      report.asked = context_.timers.now();
      due.insert(id);
    }
    if (due.empty()) continue;
    auto polling = poll_nodes(context_, std::move(due), ProblemsRequest(), kProblemPollTimeout);
    const auto replies = co_await std::move(polling);
    for (const auto& [id, reply] : replies) {
      // A node of an older release has nothing to report, and the unfinished upgrade is listed.
      if (!reports_.contains(id) || (!reply && reply.error().code != core::Errc::conflict))
        continue;
      reports_[id].received = context_.timers.now();
      reports_[id].problems = reply.value_or(cluster::Problems());
    }
  }
}

void HealthModule::refresh() {
  const ApiMoment moment = moment_of(context_.service, context_.timers);
  const bool has_view_changed =
      std::exchange(watched_, moment.view->applied) != moment.view->applied;
  cluster::Problems found = status_problems(moment);
  // Until it has its own row, a new node's view is the cluster's past.
  if (moment.view->nodes.contains(moment.status.self)) {
    cluster::Problems local = find_local_();
    append(local, find_unreported_nodes(moment));
    append(local, quorum_.see(*moment.view, moment.status.self, moment.status.quorum_age,
                              moment.status.is_fenced, moment.now));
    const std::string self = node_name(*moment.view, moment.status.self);
    append(local, container::paused_container_problems(self, context_.containers()));
    if (moment.status.has_clock_jumped) {
      add(local, problem::kClockJumped, self, fmt::format("the clock of node {} has jumped", self));
    }
    local.resize(std::min(local.size(), kMaxLocalProblems));
    local_ = merge_problems(std::move(local), local_, moment.wall_ms);
    if (has_view_changed || moment.now >= watched_at_ + kProblemPollInterval) watch_view(moment);
    watch_stacks(moment, has_view_changed);
    for (const auto& [id, report] : reports_) append(found, report.problems);
    append(found, in_view_);
    for (const auto& [name, stack] : stacks_) append(found, stack.problems);
    append(found, local_);
    append(found, survival_.problems());
  }
  // The stale view may show a margin that is already gone.
  std::erase_if(found, [&moment](const cluster::Problem& one) {
    return !moment.status.has_quorum && one.kind == problem::kQuorumAtRisk.name;
  });
  problems_ = merge_problems(std::move(found), problems_, moment.wall_ms);
  use_recorded_starts(moment.view->notifications, problems_);
}

void HealthModule::watch_view(const ApiMoment& moment) {
  watched_at_ = moment.now;
  auto [found, warnings] = cluster_problems(*moment.view, moment.date_ms());
  in_view_ = std::move(found);
  for (const cluster::Problem& own : local_) {
    if (own.kind == problem::kConfigIgnored.name) warnings.insert(own.warning());
  }
  for (const std::string& warning : warnings) {
    if (!logged_.contains(warning)) context_.log_warning(warning);
  }
  logged_ = std::move(warnings);
}

void HealthModule::watch_stacks(const ApiMoment& moment, bool has_view_changed) {
  std::erase_if(stacks_, [&](const auto& one) { return !moment.view->stacks.contains(one.first); });
  auto judges = std::make_shared<StackJudges>();
  Reasons reasons(moment);
  for (const auto& [name, row] : moment.view->stacks) {
    if (row.cause.kind == container::DeployCause::Kind::run) continue;
    Stack& stack = stacks_[name];
    // The verdicts of such a stack depend on the judge's history, so responses need that judge too.
    const auto is_unsettled = [&stack] {
      return stack.services.depends_on_time() || !stack.problems.empty();
    };
    if (has_view_changed || is_unsettled()) {
      stack.problems =
          stack.services.see(judged_stack(moment, reasons, name, stack.judge), moment.now);
      mark_lost_services(*moment.view, name, stack.problems);
    }
    if (is_unsettled()) judges->emplace(name, stack.judge);
  }
  judges_ = std::move(judges);
}

cluster::Problems HealthModule::find_unreported_nodes(const ApiMoment& moment) {
  cluster::Problems found;
  auto earlier = std::exchange(reports_, {});
  for (const auto& [id, node] : moment.view->nodes) {
    if (id == moment.status.self || !node.is_reachable) continue;
    const Report first{.asked = moment.now - kProblemPollInterval, .received = moment.now};
    Report& report = reports_[id] = std::move(earlier.try_emplace(id, first).first->second);
    if (moment.now < report.received + kMaxProblemReportAge) continue;
    report.problems.clear();
    if (!moment.status.has_quorum) continue;
    add(found, problem::kNodeUnreported, node.name,
        fmt::format("node {} gets no report from node {}",
                    node_name(*moment.view, moment.status.self), node.name));
  }
  return found;
}

}  // namespace drivers
