#pragma once

#include <cstdint>
#include <string_view>

#include "base/core/result.h"

namespace container::compose {

// Amounts as compose files write them; durations are base/core/encoding/duration.h. An error's
// context is the rule alone ("must be ...").

/// Bytes: `512m`, `1gb`, `1.5 GiB`, `1000`. Units are powers of 1024.
core::Result<std::uint64_t> parse_size(std::string_view text);

/// Processors, `0.5` or `2`, in billionths.
core::Result<std::uint64_t> parse_cpus(std::string_view text);

}  // namespace container::compose
