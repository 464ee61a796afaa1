#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace container::compose {

/// What $NAME and its relatives are taken from.
struct Interpolation {
  std::function<const std::string*(const std::string& name)> find;
  std::vector<std::string> missing;  // Asked for without a default, and not there: they are empty.
};

/// `text` with its variables filled in: $NAME, ${NAME}, ${NAME:-default}, -, :?, ?, :+, + and $$
/// for a dollar sign. What they come to is text, whatever it looks like. invalid: a form that is
/// none of these, or a variable that must be there and is not. limit: longer than kMostText.
core::Result<std::string> interpolate(std::string_view text, Interpolation& from);

}  // namespace container::compose
