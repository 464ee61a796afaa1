#include "base/cluster/problem.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

namespace cluster {

const char* name_of(Severity severity) {
  switch (severity) {
    case Severity::notice: return "notice";
    case Severity::unknown: break;
    case Severity::warning: return "warning";
    case Severity::critical: return "critical";
  }
  return "unknown";
}

Severity severity_named(std::string_view name) {
  for (const Severity severity : {Severity::notice, Severity::warning, Severity::critical}) {
    if (name == name_of(severity)) return severity;
  }
  return Severity::unknown;
}

Problem make_problem(const ProblemKind& kind, std::string subject, std::string text) {
  std::string remedy = fmt::format(fmt::runtime(kind.remedy), subject);
  return {.kind = std::string(kind.name),
          .subject = std::move(subject),
          .severity = kind.severity,
          .text = std::move(text),
          .remedy = std::move(remedy)};
}

Problem& add(Problems& problems, const ProblemKind& kind, std::string subject, std::string text) {
  return problems.emplace_back(make_problem(kind, std::move(subject), std::move(text)));
}

Problem& add_warning(Problems& problems, const ProblemKind& kind, std::string subject,
                     const std::string& warning) {
  const std::size_t end = warning.rfind("; ");
  Problem& problem = add(problems, kind, std::move(subject), warning.substr(0, end));
  if (end != std::string::npos) problem.remedy = warning.substr(end + 2);
  return problem;
}

void append(Problems& problems, const Problems& more) {
  problems.insert(problems.end(), more.begin(), more.end());
}

Problems merge_problems(Problems found, const Problems& earlier, core::WallMs now_ms) {
  std::map<std::string, core::WallMs> starts;
  for (const Problem& problem : earlier) starts[problem.id()] = problem.since_ms;
  std::ranges::stable_sort(found, std::greater<>(), &Problem::severity);
  std::set<std::string> listed;
  Problems merged;
  for (Problem& problem : found) {
    if (!listed.insert(problem.id()).second) continue;
    if (problem.since_ms == 0)
      problem.since_ms = starts.emplace(problem.id(), now_ms).first->second;
    merged.push_back(std::move(problem));
  }
  return merged;
}

Severity worst_of(std::span<const Problem> problems) {
  Severity worst = Severity::notice;
  for (const Problem& problem : problems) worst = std::max(worst, problem.severity);
  return worst;
}

std::vector<std::string> texts_of(std::span<const Problem> problems) {
  std::vector<std::string> texts;
  texts.reserve(problems.size());
  for (const Problem& problem : problems) texts.push_back(problem.text);
  return texts;
}

std::vector<std::string> warnings_of(std::span<const Problem> problems) {
  std::vector<std::string> warnings;
  warnings.reserve(problems.size());
  for (const Problem& problem : problems) warnings.push_back(problem.warning());
  return warnings;
}

}  // namespace cluster
