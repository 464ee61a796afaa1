#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace cluster {

/// Something that older releases cannot read, or would apply differently. A node uses it only after
/// the cluster's format level has reached `level`. Each service lists its own in `features.h`.
struct Feature {
  std::uint32_t level;
  std::string_view name;             // The subject of "... needs format level N".
  std::string_view upgrade_command;  // The command that raises the level.

  /// The same feature, under the name of the operation that the user asked for.
  constexpr Feature named(std::string_view operation) const {
    return {level, operation, upgrade_command};
  }

  /// Explains why a cluster at `cluster_level` lacks the feature, and how to get it.
  std::string refusal(std::uint32_t cluster_level) const;

  /// `conflict`, with the refusal, if `cluster_level` is too low.
  core::Result<void> require(std::uint32_t cluster_level) const;
};

}  // namespace cluster
