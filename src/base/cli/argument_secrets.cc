#include "base/cli/argument_secrets.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <utility>

#include "base/core/encoding/number.h"
#include "base/core/url.h"

namespace app {
namespace {

constexpr std::string_view kToken = "--token";

void cross_out(char* word, TextRange range) {
  std::fill_n(word + range.at, range.size, '*');
}

/// Matches libpq's password, sslpassword, oauth_client_secret, scram_client_key and
/// scram_server_key, and similar names.
bool ends_with_secret_name(std::string_view text) {
  constexpr std::array<std::string_view, 4> kEndings{"password", "secret", "_key", "token"};
  return std::any_of(kEndings.begin(), kEndings.end(),
                     [text](std::string_view ending) { return text.ends_with(ending); });
}

/// Sorts the ranges and joins those that overlap.
std::vector<TextRange> merged(std::vector<TextRange> ranges) {
  std::sort(ranges.begin(), ranges.end(), [](TextRange a, TextRange b) { return a.at < b.at; });
  std::vector<TextRange> result;
  for (const TextRange range : ranges) {
    if (result.empty() || result.back().at + result.back().size < range.at) {
      result.push_back(range);
    } else {
      result.back().size = std::max(result.back().size, range.at + range.size - result.back().at);
    }
  }
  return result;
}

}  // namespace

std::vector<TextRange> passwords_in(std::string_view word) {
  std::vector<TextRange> found;
  const std::size_t scheme = word.find("://");
  if (scheme == std::string_view::npos) return found;
  const std::size_t begin = scheme + 3;
  // A password may contain an unescaped '?' or '/'. The first slash therefore ends the search for
  // the '@' only if the text before it has no colon or is a valid HOST:PORT.
  const std::string_view before_slash = word.substr(0, word.find('/', begin));
  const auto port = core::split_address(before_slash.substr(begin)).port;
  const bool is_address = !port || core::parse_number<std::uint16_t>(*port).has_value();
  const std::size_t end = (is_address ? before_slash : word).rfind('@');
  const bool has_user = end != std::string_view::npos && end > begin;
  const std::size_t colon = word.find(':', begin);
  const bool has_password = has_user && colon < end;
  if (has_password) found.push_back({colon + 1, end - colon - 1});
  for (std::size_t at = begin; (at = word.find('=', at)) != std::string_view::npos;) {
    const bool is_secret = ends_with_secret_name(word.substr(0, at));
    at += 1;
    if (!is_secret) continue;
    const std::size_t size = std::min(word.find('&', at), word.size()) - at;
    found.push_back({at, size});
    at += size;
  }
  return merged(std::move(found));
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
