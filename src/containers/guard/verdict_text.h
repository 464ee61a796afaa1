#pragma once

#include <string_view>

#include "base/core/result.h"
#include "containers/guard/board.h"

namespace guard {

/// What the daemon makes of a guard's answer about `subject`.
core::Result<void> result_of(Verdict verdict, std::string_view subject);

}  // namespace guard
