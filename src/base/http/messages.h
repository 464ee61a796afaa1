#pragma once

#include <string>

#include "base/core/json/fields.h"

// The messages that both services' APIs have.

namespace http {

struct Error {
  std::string error;
  std::string message;
};

/// The request of a route that refuses every field.
struct NoFields {};

/// The request of a route that ignores the fields of its body.
struct IgnoredFields {
  static constexpr bool kIgnoresUnknownFields = true;
};

struct Done {
  bool done = true;
};

struct Health {
  core::OneOf<"up"> status = "up";
};

}  // namespace http
