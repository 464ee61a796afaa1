#pragma once

#include <optional>
#include <string_view>

namespace core {

/// The power of two that a size suffix stands for: 0 for "" and "b", 10 for "k", "kb" and "kib",
/// and so on up to "p". Case is ignored. Returns nothing for any other text.
std::optional<unsigned> size_unit_shift(std::string_view suffix);

}  // namespace core
