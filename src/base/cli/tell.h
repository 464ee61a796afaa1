#pragma once

#include <fmt/format.h>

#include <cstdio>
#include <string>
#include <utility>

#include "base/cli/printable.h"

namespace app {

/// Says something on stderr. Whether anybody hears it changes nothing: the terminal may be gone, or
/// `head` have read enough, and fmt::print would end the command for it, half way.
inline void tell_raw(std::string_view text) {
  (void)std::fwrite(text.data(), 1, text.size(), stderr);
}

/// Writes a message to stderr, with control characters escaped.
template <class... T>
void tell(fmt::format_string<T...> text, T&&... values) {
  tell_raw(printable(fmt::format(text, std::forward<T>(values)...)));
}

}  // namespace app
