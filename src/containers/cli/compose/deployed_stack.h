#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "base/core/result.h"
#include "containers/model/spec/service_spec.h"

namespace app {

/// The inputs of a stack's latest deploy. The next deploy selects the same files.
struct DeployedStack {
  std::string source;       // The text of the first compose file.
  bool has_merged = false;  // The deploy merged further compose files.
  /// Upload names. If the node does not list them, they are those of files_named_in(source).
  std::set<std::string> files;
  bool are_files_listed = false;
};

/// Returns the deployed stack, or null if it is new. The stack lives as long as the function.
using FindDeployed = std::function<core::Result<const DeployedStack*>()>;

/// The upload names of the files that a compose file refers to when no variable is set.
std::set<std::string> files_named_in(const std::string& source);

/// Whether the latest deploy merged the override file `name`; none if that is unknown.
std::optional<bool> has_merged_override(const DeployedStack& stack, const std::string& name);

/// Returns a service whose volumes, drive paths or host paths differ between the two specs.
std::optional<std::string> find_volume_difference(const std::string& stack,
                                                  const container::StackSpec& one,
                                                  const container::StackSpec& other);

}  // namespace app
