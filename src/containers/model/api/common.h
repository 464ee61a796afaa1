#pragma once

#include <string>
#include <vector>

#include "base/core/json/fields.h"

// The messages of the container API. See docs/internals/messages.md. Times are UTC text, and
// durations are text such as `30s`.

namespace api {

using core::Added;
using core::Defaulted;
using core::Inline;
using core::InRange;
using core::Members;
using core::Nullable;
using core::OneOf;

using Strings = std::vector<std::string>;

struct Role : OneOf<"voter", "learner"> {
  using OneOf::OneOf;
};

struct PortMode : OneOf<"ingress", "host"> {
  using OneOf::OneOf;
};

struct Change : OneOf<"new", "changed", "none"> {
  using OneOf::OneOf;
};

struct Removed {
  std::string removed;
};

}  // namespace api
