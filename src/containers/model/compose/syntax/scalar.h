#pragma once

#include <string_view>

#include "containers/model/compose/syntax/node.h"

namespace container::compose {

/// What text without quotes means. Numbers and truths are those of YAML 1.2, with what compose
/// still takes of older versions: 0777 is octal, 1_000 a thousand; but 22:22, yes, no and
/// 2024-01-01 are text.
Node read_plain(std::string_view text);

}  // namespace container::compose
