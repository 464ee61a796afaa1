#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/core/json/fields.h"

// The output of a health check that reports problems to its container cluster.

namespace http {

/// Docker keeps this much of a health check's output.
inline constexpr std::size_t kMaxProblemListBytes = 4'096;

struct ListedProblem {
  std::string kind;
  core::OneOf<"notice", "unknown", "warning", "critical"> severity;
  core::Defaulted<std::string> subject{};
  std::string text;
  core::Defaulted<std::string> remedy{};
};

struct ProblemList {
  std::vector<ListedProblem> problems;
};

}  // namespace http
