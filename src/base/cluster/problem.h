#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/time.h"

namespace cluster {

/// In ascending order. Stored and sent between nodes: the numbers stay.
enum class Severity : std::uint8_t {
  notice,   // A risk of the chosen setup. It does not make a status unhealthy.
  unknown,  // The evidence is missing or stale.
  warning,
  critical,
};

const char* name_of(Severity severity);
/// `unknown` for any other name.
Severity severity_named(std::string_view name);

/// A row of a service's table of problems.
struct ProblemKind {
  std::string_view name;
  Severity severity;
  std::string_view remedy;  // `{}` stands for the subject.
};

/// Something that is wrong at present. Sent between nodes: fields are only ever appended.
struct Problem {
  std::string kind;
  std::string subject;  // The name of a node, a service, a drive or the like; empty: the cluster.
  Severity severity = Severity::unknown;
  std::string text;  // One sentence, which names the subject.
  std::string remedy;
  core::WallMs since_ms = 0;
  /// Another problem in the list explains this one, so it needs no notification of its own.
  bool is_consequence = false;
  bool operator==(const Problem&) const = default;

  /// Stays the same while the problem lasts, even if its text or its severity changes.
  std::string id() const { return subject.empty() ? kind : kind + ":" + subject; }
  /// The form for the `warnings` of responses and for the log.
  std::string warning() const { return text + "; " + remedy; }
};

using Problems = std::vector<Problem>;

Problem make_problem(const ProblemKind& kind, std::string subject, std::string text);

/// Appends a problem, and returns it for adjustments.
Problem& add(Problems& problems, const ProblemKind& kind, std::string subject, std::string text);
/// The same for a text that may end with its own remedy, as Problem::warning() does.
Problem& add_warning(Problems& problems, const ProblemKind& kind, std::string subject,
                     const std::string& warning);
void append(Problems& problems, const Problems& more);

/// Keeps the most severe problem of each ID, and sorts them by descending severity. A problem
/// without a start time gets the one that it has in `earlier`, or else `now_ms`.
Problems merge_problems(Problems found, const Problems& earlier, core::WallMs now_ms);

/// `notice` if there is none.
Severity worst_of(std::span<const Problem> problems);

std::vector<std::string> texts_of(std::span<const Problem> problems);
std::vector<std::string> warnings_of(std::span<const Problem> problems);

}  // namespace cluster
