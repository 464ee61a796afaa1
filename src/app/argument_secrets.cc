#include "app/argument_secrets.h"

#include <algorithm>
#include <cstring>

namespace app {
namespace {

constexpr std::string_view kToken = "--token";

void cross_out(char* word, TextRange range) {
  std::fill_n(word + range.at, range.size, '*');
}

}  // namespace

std::vector<TextRange> passwords_in(std::string_view word) {
  std::vector<TextRange> found;
  const std::size_t scheme = word.find("://");
  if (scheme == std::string_view::npos) return found;
  const std::size_t begin = scheme + 3;
  const std::size_t host_end = std::min(word.find_first_of("/?", begin), word.size());
  const std::size_t end = word.substr(0, host_end).rfind('@');
  if (end != std::string_view::npos && end > begin) {
    const std::size_t colon = word.find(':', begin);
    if (colon < end) found.push_back({colon + 1, end - colon - 1});
  }
  constexpr std::string_view kOption = "password=";
  for (std::size_t at = host_end; (at = word.find(kOption, at)) != std::string_view::npos;) {
    at += kOption.size();
    found.push_back({at, std::min(word.find('&', at), word.size()) - at});
  }
  return found;
}

void cross_out_secrets(int count, char** words) {
  for (int i = 1; i < count; ++i) {
    const std::string_view word = words[i];
    for (const TextRange range : passwords_in(word)) cross_out(words[i], range);
    if (word == kToken && i + 1 < count) {
      cross_out(words[i + 1], {0, std::strlen(words[i + 1])});
    } else if (word.starts_with(kToken) && word.substr(kToken.size()).starts_with('=')) {
      cross_out(words[i], {kToken.size() + 1, word.size() - kToken.size() - 1});
    }
  }
}

}  // namespace app
