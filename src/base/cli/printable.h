#pragma once

#include <string>
#include <string_view>

namespace app {

/// Replaces each byte of a control character (C0, DEL or C1) with `\xNN`, so that a terminal does
/// not interpret it. Line feeds and tabs are kept.
std::string printable(std::string_view text);

/// Like printable(), but also replaces line breaks and tabs with spaces.
std::string printable_line(std::string text);

}  // namespace app
