#pragma once

#include <fmt/format.h>

#include <cstdio>
#include <string>
#include <utility>

namespace app {

/// Says something on stderr. Whether anybody hears it changes nothing: the terminal may be gone, or
/// `head` have read enough, and fmt::print would end the command for it, half way.
template <class... T>
void tell(fmt::format_string<T...> text, T&&... values) {
  const std::string line = fmt::format(text, std::forward<T>(values)...);
  (void)std::fwrite(line.data(), 1, line.size(), stderr);
}

}  // namespace app
