#include "base/drivers/problem_report.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>

namespace drivers {

core::Nullable<std::string> time_text(core::WallMs at_ms) {
  if (at_ms <= 0) return std::nullopt;
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(std::time_t{at_ms / 1000}),
                     at_ms % 1000);
}

http::Problem problem_message(const cluster::Problem& problem) {
  return {.id = problem.id(),
          .kind = problem.kind,
          .severity = name_of(problem.severity),
          .subject = problem.subject,
          .since = time_text(problem.since_ms),
          .text = problem.text,
          .remedy = problem.remedy};
}

http::Condition condition_of(const cluster::Problems& problems) {
  const cluster::Severity worst = worst_of(problems);
  http::Condition condition{.state = worst == cluster::Severity::notice ? "ok" : name_of(worst),
                            .problems = {}};
  for (const auto& problem : problems) condition.problems.push_back(problem_message(problem));
  return condition;
}

std::vector<Sample> problem_samples(const std::string& prefix, const cluster::Problems& problems) {
  using enum cluster::Severity;
  std::vector<Sample> samples;
  for (const cluster::Severity severity : {notice, unknown, warning, critical}) {
    const auto count = std::ranges::count(problems, severity, &cluster::Problem::severity);
    samples.push_back(sample_of(prefix + "problems", "Number of present problems by severity",
                                Sample::Kind::gauge, static_cast<double>(count)));
    samples.back().labels = {{"severity", name_of(severity)}};
  }
  for (const cluster::Problem& problem : problems) {
    samples.push_back(
        sample_of(prefix + "problem", "1 for each present problem", Sample::Kind::gauge, 1));
    samples.back().labels = {{"kind", problem.kind},
                             {"subject", problem.subject},
                             {"severity", name_of(problem.severity)}};
  }
  return samples;
}

}  // namespace drivers
