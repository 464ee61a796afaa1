#pragma once

#include <string>

#include "base/cli/client/admin_call.h"

namespace app {

/// A number of bytes in MiB or GiB; null if `bytes` is not a number.
ApiJson size_cell(const ApiJson& bytes);

// The responses of the stats routes as text.

std::string stack_stats_table(const ApiJson& response);
std::string node_stats_table(const ApiJson& response);

/// Control characters in a check's output appear as `\xNN`.
std::string health_text(const ApiJson& response);

}  // namespace app
