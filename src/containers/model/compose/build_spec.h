#pragma once

#include <string>

#include "containers/model/spec/service_spec.h"

namespace container::compose {

/// The `build` section of a service. Only the command line builds, so this is never stored.
struct BuildSpec {
  /// A URL, an absolute path, a path that starts with `~`, or a path relative to the project
  /// directory.
  std::string context = ".";
  std::string dockerfile = {};  // Relative to the context; empty: Dockerfile.
  std::string dockerfile_inline = {};
  Texts args = {};
  std::string target = {};
  Texts labels = {};
  std::string network = {};
  std::string platform = {};  // Empty: the builder's own.
  bool no_cache = false;
  bool pull = false;
  bool has_image = false;  // The service also sets `image`, so nodes can pull it instead.
  bool is_forced = false;  // pull_policy: build
  bool operator==(const BuildSpec&) const = default;
};

}  // namespace container::compose
