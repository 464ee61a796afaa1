#pragma once

#include <span>
#include <string_view>

#include "base/core/result.h"

namespace http {

/// How a response reports one kind of error.
struct ErrorStatus {
  core::Errc error;
  unsigned status;
  std::string_view code{};  // The `error` field of a JSON response. Empty: the error's name.
};

/// The errors that an API or a route reports differently from the default.
using ErrorOverrides = std::span<const ErrorStatus>;

/// By default, `invalid` is 400, `not_found` 404, `conflict` 409, `full` 507 and any other error
/// 503. The result always has a code.
ErrorStatus status_of(core::Errc error, ErrorOverrides overrides = {});

}  // namespace http
