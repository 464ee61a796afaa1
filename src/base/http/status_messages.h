#pragma once

#include <string>
#include <vector>

#include "base/core/json/fields.h"

namespace http {

struct Problem {
  std::string id;
  std::string kind;
  core::OneOf<"notice", "unknown", "warning", "critical"> severity;
  std::string subject;
  core::Nullable<std::string> since;
  std::string text;
  std::string remedy;
};

/// The part of a status that both services have.
struct Condition {
  core::OneOf<"ok", "unknown", "warning", "critical"> state;  // Of the most severe problem.
  std::vector<Problem> problems;
};

}  // namespace http
