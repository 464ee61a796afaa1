#pragma once

#include <string>

#include "base/core/result.h"

namespace guard {

struct ProcessOptions {
  std::string directory;  // Of its socket and its board: in memory (/run), and there.
  std::string group;      // This node, in the names of cgroups: letters and digits.
  bool has_slices = false;
  std::string watchdog{};  // A device; empty: none.
};

constexpr const char* kSocketName = "guard.sock";

/// Becomes the guard: a process of its own that ends with nobody's, kills what it watches once the
/// deadline has passed, and needs nothing for it but the kernel (rules Q07, Q22).
/// docs/internals/guard.md.
///
/// Returns once that process is ready, or says why it is not. conflict: there is one already.
core::Result<void> start(const ProcessOptions& options);

/// The same in this process; returns once nobody needs it any longer.
core::Result<void> run(const ProcessOptions& options);

}  // namespace guard
