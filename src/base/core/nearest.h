#pragma once

#include <string_view>
#include <vector>

namespace core {

/// Which of `known` somebody who typed `word` may have meant; empty: none is like it.
std::string_view nearest(std::string_view word, const std::vector<std::string_view>& known);

}  // namespace core
