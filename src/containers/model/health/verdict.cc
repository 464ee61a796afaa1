#include "containers/model/health/verdict.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>

namespace container {
namespace {

constexpr std::size_t kMaxPortFindings = 10;  // Of each sort. A range can have a thousand ports.

/// Counts verdicts by state, and keeps the first reason for each.
class VerdictTally {
 public:
  using State = decltype(api::Verdict::state)::Literal;

  void add(const api::Verdict& verdict, std::string reason) {
    auto& entry = entries_.try_emplace(verdict.state.text, 0, std::move(reason)).first->second;
    entry.first += 1;
    total_ += 1;
  }
  std::size_t count(State state) const {
    const auto found = entries_.find(state.text);
    return found == entries_.end() ? 0 : found->second.first;
  }
  std::size_t total() const { return total_; }

  /// The state that needs the most attention, with its first reason.
  api::Verdict worst() const {
    for (const char* state : {"failed", "degraded", "unknown", "progressing"}) {
      if (const auto found = entries_.find(state); found != entries_.end()) {
        return {state, found->second.second};
      }
    }
    return {count("up") > 0 ? "up" : "stopped"};
  }

 private:
  std::map<std::string, std::pair<std::size_t, std::string>, std::less<>> entries_;
  std::size_t total_ = 0;
};

}  // namespace

std::vector<api::PortFinding> judge_ports(const api::StackPorts& ports) {
  std::vector<api::PortFinding> findings;
  std::map<std::pair<std::string, bool>, std::pair<std::size_t, std::size_t>> listed;
  for (const api::StackPort& port : ports.ports) {
    if (port.closed_on.empty()) continue;
    const bool is_failure = port.open_on.empty();
    auto& [count, last] = listed[{port.service, is_failure}];
    if (++count > kMaxPortFindings) continue;
    std::vector<std::string> reasons;
    reasons.reserve(port.closed_on.size());
    for (const api::ClosedPort& place : port.closed_on) {
      reasons.push_back(fmt::format("on node {}, {}", place.node, place.reason));
    }
    last = findings.size();
    findings.push_back({port.service, is_failure,
                        fmt::format("port {} of service {} is {}: {}", port.port, port.service,
                                    is_failure ? "open on no node" : "not open on all nodes",
                                    fmt::join(reasons, "; "))});
  }
  for (const auto& [sort, entry] : listed) {
    const auto [count, last] = entry;
    if (count > kMaxPortFindings) {
      findings[last].text += fmt::format(" (and {} more ports)", count - kMaxPortFindings);
    }
    if (sort.second) findings[last].text += "; free the port, or publish another one";
  }
  for (const auto& [instance, network] : ports.disconnected) {
    const std::string service = instance.substr(0, instance.rfind('.'));
    findings.push_back({service.substr(service.find('.') + 1), true,
                        fmt::format("the container of {} was disconnected from network {}; run "
                                    "`clouduler service restart {}`",
                                    instance, network, service)});
  }
  return findings;
}

api::Verdict judge_service(const api::StackService& service,
                           std::span<const api::Instance> instances,
                           std::span<const api::PortFinding> findings) {
  VerdictTally tally;
  std::size_t running = 0;
  for (const api::Instance& instance : instances) {
    if (instance.service != service.name) continue;
    const api::Verdict& verdict = instance.verdict.value();
    tally.add(verdict, fmt::format("{}{} {}", instance.id, verdict.cause ? "" : ":",
                                   verdict.why.value_or("")));
    running += verdict.state == "up" || instance.state == "running" ? 1U : 0U;
  }
  if (tally.total() == 0 && !service.stopped) {
    const bool is_global = service.replicas.index() == 1;
    return {"stopped", is_global ? "no node meets its constraints" : "it has 0 replicas"};
  }
  api::Verdict verdict = tally.worst();
  if (verdict.state == "failed" && running > 0) verdict.state = "degraded";
  if (verdict.state != "up") return verdict;
  for (const api::PortFinding& finding : findings) {
    if (finding.service == service.name && finding.is_failure) return {"failed", finding.text};
  }
  return verdict;
}

api::Verdict judge_stack(std::span<const api::StackService> services) {
  VerdictTally tally;
  for (const api::StackService& service : services) {
    tally.add(service.verdict.value(), service.verdict->why.value_or(""));
  }
  return tally.worst();
}

}  // namespace container
