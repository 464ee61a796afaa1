#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace http {

inline constexpr std::size_t kMaxPathParameters = 3;

/// The parts of a path that a pattern's parameters matched, in order and still percent-encoded.
using PathParameters = std::array<std::string_view, kMaxPathParameters>;

enum class PathSyntax : std::uint8_t {
  exact,
  lenient,  // Ignores repeated and trailing slashes, and accepts `%6Eodes` for `nodes`.
};

/// Matches a path without allocating. In `pattern`, `{name}` matches one non-empty segment,
/// `{name:int}` a segment that is an unsigned 64-bit number, and `{name...}` the rest of the path,
/// which may be empty. With lenient syntax, `/a/{rest...}` therefore also matches `/a`.
std::optional<PathParameters> match_path(std::string_view pattern, std::string_view path,
                                         PathSyntax syntax);

}  // namespace http
