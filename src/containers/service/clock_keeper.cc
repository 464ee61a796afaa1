#include "containers/service/clock_keeper.h"

#include <fmt/format.h>

#include <cstdlib>
#include <utility>
#include <vector>

#include "containers/model/health/problem_kinds.h"

namespace drivers {
namespace {

constexpr core::Time kClockPollInterval = std::chrono::seconds(10);
constexpr core::Time kClockPollTimeout = std::chrono::seconds(2);
// The shortest age that depends on the comparison is ten minutes.
constexpr core::WallMs kClockToleranceMs = 60'000;

}  // namespace

ClockKeeper::ClockKeeper(ports::Timers& timers, NodeRequests& requests, core::NodeId self,
                         NodeRequests::View view)
    : timers_(timers),
      requests_(requests),
      self_(self),
      view_(std::move(view)),
      clock_({.self = self, .tolerance_ms = kClockToleranceMs}, read()) {
  requests_.handle<ClockRequest>(
      [this](core::NodeId, ClockRequest) { return clock_.report_ms(read()); });
}

ports::Task<void> ClockKeeper::run() {
  for (std::vector<std::string> logged;;) {
    co_await timers_.sleep_until(timers_.now() + kClockPollInterval);
    const container::StatePtr view = view_();
    std::erase_if(reports_.rows, [&view](const auto& report) {
      const auto node = view->nodes.find(report.first);
      return node == view->nodes.end() || !node->second.is_reachable;
    });
    clock_.compare(reports_, read());
    for (const auto& [id, row] : view->nodes) {
      if (id != self_ && row.is_reachable) co_await ask(id);
    }
    std::vector<std::string> warnings = warnings_of(problems());
    if (!warnings.empty() && warnings != logged) log_warning(warnings.front());
    logged = std::move(warnings);
  }
}

/// A node of a release without this request has no say.
ports::Task<void> ClockKeeper::ask(core::NodeId node) {
  const auto time_ms = co_await requests_.call(node, ClockRequest(), kClockPollTimeout);
  if (time_ms) {
    reports_.rows[node].told_ms = *time_ms;
  } else {
    reports_.rows.erase(node);
  }
  clock_.compare(reports_, read());
}

bool ClockKeeper::has_jumped() const {
  return std::abs(clock_.doubted()) > kClockToleranceMs;
}

cluster::Problems ClockKeeper::problems() const {
  const container::StatePtr view = view_();
  std::vector<std::string> names;
  for (const core::NodeId id : clock_.dissenters()) {
    const auto node = view->nodes.find(id);
    names.push_back(node == view->nodes.end() ? std::to_string(raw(id)) : node->second.name);
  }
  if (names.empty()) return {};
  return {make_problem(
      container::problem::kClocks, "",
      fmt::format(
          "this node's clock and the clock of node {} do not agree, so no volume backup and no "
          "finished one-off run is deleted by age",
          fmt::join(names, ", ")))};
}

}  // namespace drivers
