#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace core {

/// The power of two that a size suffix stands for: 0 for "" and "b", 10 for "k", "kb" and "kib",
/// and so on up to "p". Case is ignored. Returns nothing for any other text.
std::optional<unsigned> size_unit_shift(std::string_view suffix);

enum class SizeStyle : std::uint8_t {
  prose,   // `512 B`, `1.5 MiB`, `2.0 TiB`
  column,  // `0.0MiB`, `1.5MiB`, `2048.0GiB`: one word, because scripts split tables at spaces.
};

std::string size_text(std::uint64_t bytes, SizeStyle style = SizeStyle::prose);

}  // namespace core
