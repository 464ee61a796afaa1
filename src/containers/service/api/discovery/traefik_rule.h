#pragma once

#include <set>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace drivers::discovery {

struct TraefikRule {
  /// The values of its `Host` matchers, in lower case. Empty if it may match other hosts too.
  std::set<std::string> hosts;
  bool has_only_hosts = true;  // It has no other matcher.
};

/// Reads the rule of an HTTP router, in the syntax of Traefik 3. invalid: the context is what
/// Traefik would reject.
core::Result<TraefikRule> read_traefik_rule(std::string_view text);

}  // namespace drivers::discovery
