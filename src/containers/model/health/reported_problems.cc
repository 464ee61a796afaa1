#include "containers/model/health/reported_problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/core/encoding/duration.h"
#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"
#include "base/core/json/message_codec.h"
#include "base/http/problem_list.h"
#include "containers/model/health/bounded_line.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

constexpr const char* kReporterLabel = "clouduler.problems";
// Each problem becomes a series of a metric, and may become a notification.
constexpr std::size_t kMaxReportedProblems = 32;
constexpr std::size_t kMaxReportedNameBytes = 64;
constexpr std::size_t kMaxReportedTextBytes = 400;
// A report can describe the time before an instance started for this long.
constexpr core::WallMs kReportLagMs = 30'000;

bool is_reported_name(std::string_view name) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  return name.size() <= kMaxReportedNameBytes &&
         name.find_first_not_of(kAllowed) == std::string_view::npos;
}

core::Result<cluster::Problems> parse_problem_list(std::string_view output) {
  if (output.size() > http::kMaxProblemListBytes) {  // Docker has cut it, so its size is unknown.
    return core::fail(core::Errc::invalid,
                      fmt::format("it has more than {} bytes", http::kMaxProblemListBytes));
  }
  TRY(const auto json, core::read_json<nlohmann::ordered_json>(output, http::kMaxProblemListBytes));
  TRY(const auto list, core::read_response<http::ProblemList>(json));
  if (list.problems.size() > kMaxReportedProblems) {
    return core::fail(core::Errc::invalid,
                      fmt::format("it has more than {} problems", kMaxReportedProblems));
  }
  cluster::Problems problems;
  for (const http::ListedProblem& one : list.problems) {
    if (one.kind.empty() || !is_reported_name(one.kind) || !is_reported_name(one.subject)) {
      return core::fail(core::Errc::invalid,
                        fmt::format("a kind or subject must have at most {} letters, digits, dots, "
                                    "underscores and hyphens",
                                    kMaxReportedNameBytes));
    }
    problems.push_back(
        {.kind = one.kind,
         .subject = one.subject,
         .severity = cluster::severity_named(one.severity.text),
         .text = bounded_line(one.text.empty() ? one.kind : one.text, kMaxReportedTextBytes),
         .remedy = bounded_line(one.remedy, kMaxReportedTextBytes)});
  }
  return problems;
}

/// Whether the cluster sees nothing wrong with the instance, and has not for a while.
bool is_settled(const State& state, const InstanceRow& row, core::WallMs now_ms) {
  const auto node = state.nodes.find(row.node);
  return node != state.nodes.end() && node->second.is_reachable &&
         !state.network.suspects.contains(row.node) && row.seen.state == RunState::running &&
         std::abs(now_ms - row.seen.at_ms) >= kReportLagMs;
}

/// Moves a problem into the namespace of its stack, so that it cannot pose as another one.
cluster::Problem adopt_problem(const State& state, const InstanceKey& reporter,
                               cluster::Problem problem, core::WallMs now_ms) {
  const std::string& watched = find_spec(state, reporter)->labels.at(kReporterLabel);
  const auto slot = core::parse_number<std::uint64_t>(problem.subject);
  bool is_watched = false;
  bool is_any_settled = false;
  for (const auto& [key, row] : stack_instances(state, reporter.stack)) {
    if (key.service != watched || key.slot != slot.value_or(key.slot)) continue;
    is_watched = true;
    is_any_settled = is_any_settled || is_settled(state, row, now_ms);
  }
  if (is_watched && slot) {
    problem.subject = watched + "." + problem.subject;
    // The application can notice a failed machine before the leader has missed two probes.
    const auto notice_ms = static_cast<core::WallMs>(4 * state.settings.probe_interval_ms);
    const bool is_new = std::abs(now_ms - problem.since_ms) < notice_ms;
    problem.is_consequence =
        problem.severity != cluster::Severity::critical && (is_new || !is_any_settled);
  } else {
    problem.is_consequence = is_watched && !is_any_settled;
  }
  problem.kind = "reported-" + problem.kind;
  problem.subject = reporter.stack + (problem.subject.empty() ? "" : ".") + problem.subject;
  problem.text = problem.subject + ": " + problem.text;
  return problem;
}

/// Why a report cannot be used; empty if it can.
std::string report_obstacle(const ProblemReport* report, const ServiceSpec& spec,
                            core::WallMs now_ms) {
  if (report == nullptr) return "it has no result of a health check";
  const HealthCheck check = spec.health.value_or(HealthCheck());
  const std::uint64_t interval_ms =
      check.interval_ms > 0 ? check.interval_ms : HealthCheck().interval_ms;
  const auto age_ms = static_cast<std::uint64_t>(std::abs(now_ms - report->checked_ms));
  if (age_ms > 2 * (interval_ms + check.timeout_ms) + kReportLagMs) {
    return "its latest health check is " + core::rounded_duration_text(age_ms) + " old";
  }
  if (report->error.empty()) return {};
  return "the output of its health check is malformed: " + report->error;
}

}  // namespace

bool is_reporter(const State& state, const InstanceKey& instance) {
  const ServiceSpec* spec = find_spec(state, instance);
  return spec != nullptr && spec->labels.contains(kReporterLabel);
}

void update_report(ProblemReport& report, std::string_view output, core::WallMs checked_ms) {
  auto found = parse_problem_list(output);
  report.checked_ms = checked_ms;
  report.error = found ? "" : bounded_line(found.error().context, kMaxReportedTextBytes);
  if (found) report.problems = merge_problems(std::move(*found), report.problems, checked_ms);
}

cluster::Problems reported_problems(const State& state, core::NodeId self,
                                    const std::map<Run, ProblemReport>& reports,
                                    core::WallMs now_ms) {
  cluster::Problems found;
  for (const auto& [key, row] : state.instances) {
    if (!is_reporter(state, key) || is_stopped(state.stacks.at(key.stack), key.service)) continue;
    const auto node = state.nodes.find(row.node);
    const RunState seen = row.seen.state;
    const bool runs = node != state.nodes.end() && node->second.is_reachable &&
                      (seen == RunState::running || seen == RunState::unhealthy);
    if (runs && row.node != self) continue;
    const auto entry = reports.find({key, row.epoch});
    const ProblemReport* report = entry == reports.end() ? nullptr : &entry->second;
    const std::string obstacle =
        runs ? report_obstacle(report, *find_spec(state, key), now_ms) : "it is not up";
    if (obstacle.empty() && report != nullptr) {
      for (const cluster::Problem& problem : report->problems) {
        found.push_back(adopt_problem(state, key, problem, now_ms));
      }
      continue;
    }
    found.push_back(make_problem(problem::kReportMissing, text_of(key),
                                 fmt::format("the problems that {} reports are unknown, because {}",
                                             text_of(key), obstacle)));
    found.back().is_consequence = !is_settled(state, row, now_ms);
  }
  return found;
}

}  // namespace container
