#include "containers/service/clock_keeper.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "base/core/encoding/codec.h"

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
  requests_.handle(NodeRequest::clock,
                   [this](core::NodeId, const std::string&) { return respond(); });
}

ports::Task<core::Result<std::string>> ClockKeeper::respond() {
  co_return core::encoded(clock_.report_ms(read()));
}

ports::Task<void> ClockKeeper::run() {
  for (std::string logged;;) {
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
    const std::string problem = warning();
    if (!problem.empty() && problem != logged) log_warning(problem);
    logged = problem;
  }
}

/// A node of a release without this request has no say.
ports::Task<void> ClockKeeper::ask(core::NodeId node) {
  std::string body;
  const auto response =
      co_await requests_.send(node, NodeRequest::clock, std::move(body), kClockPollTimeout);
  const auto time_ms = core::decoded<core::WallMs>(response.value_or(""));
  if (time_ms) {
    reports_.rows[node].told_ms = *time_ms;
  } else {
    reports_.rows.erase(node);
  }
  clock_.compare(reports_, read());
}

std::string ClockKeeper::warning() const {
  const container::StatePtr view = view_();
  std::vector<std::string> names;
  for (const core::NodeId id : clock_.dissenters()) {
    const auto node = view->nodes.find(id);
    names.push_back(node == view->nodes.end() ? std::to_string(raw(id)) : node->second.name);
  }
  if (names.empty()) return "";
  return fmt::format(
      "this node's clock and the clock of node {} do not agree, so no volume backup and no "
      "finished one-off run is deleted by age; correct the wrong clock",
      fmt::join(names, ", "));
}

}  // namespace drivers
