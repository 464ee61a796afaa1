#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace app {

/// A part of a text.
struct TextRange {
  std::size_t at = 0;
  std::size_t size = 0;
  bool operator==(const TextRange&) const = default;
};

/// The passwords in a word that holds a URL, `postgres://USER:PASSWORD@HOST/DB?password=...`, in
/// order; none if it holds no URL.
std::vector<TextRange> passwords_in(std::string_view word);

/// Everybody on a machine can see what a process was started with. Once that was read, the secrets
/// in it are crossed out where `ps` finds them: passwords in URLs, and what follows `--token`.
void cross_out_secrets(int count, char** words);

}  // namespace app
