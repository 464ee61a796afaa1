#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/core/time.h"

namespace container {

/// The signs that a run has failed. The caller leaves out those that it tolerates: a rolling update
/// counts the first exit, and a verdict only a final exit or a crash loop.
struct Symptoms {
  bool has_exited = false;
  bool is_unhealthy = false;
  bool is_in_crash_loop = false;
  std::uint64_t start_failures = 0;
  std::optional<core::Time> unplaced_for{};
  std::int64_t exit_code = 0;
  std::string why{};  // The node's or the scheduler's explanation.
};

struct Failure {
  const char* cause;  // As in api::Verdict.
  std::string text;   // Follows the instance's name: `exited with code 3`.
};

/// Returns nothing while the run can be expected to come up.
std::optional<Failure> find_failure(const Symptoms& symptoms);

}  // namespace container
