#include "streams/adapters/rados/rados_url.h"

#include <algorithm>

#include "base/core/encoding/ascii.h"

namespace adapters {
namespace {

constexpr std::size_t kMaxRadosName = 128;
constexpr std::size_t kMaxRadosConfigPath = 1024;

bool is_rados_word(std::string_view text, std::string_view punctuation, std::size_t max_size) {
  return core::is_plain_word(text, punctuation) && text.size() <= max_size;
}

std::unexpected<core::Error> invalid_rados_url(const char* rule) {
  return core::fail(core::Errc::invalid, rule);
}

}  // namespace

core::Result<RadosUrl> parse_rados_url(std::string_view url) {
  constexpr std::string_view kOption = "?conf=";
  constexpr std::string_view kClient = "client.";
  const std::size_t query = std::min(url.find('?'), url.size());
  const std::size_t at = url.find('@');
  if (!url.starts_with(kRadosScheme) || at > query) {
    return invalid_rados_url("must be rados://USER@POOL or rados://USER@POOL?conf=PATH");
  }
  std::string_view user = url.substr(kRadosScheme.size(), at - kRadosScheme.size());
  if (user.starts_with(kClient)) user.remove_prefix(kClient.size());
  std::string_view pool = url.substr(at + 1, query - at - 1);
  if (pool.ends_with('/')) pool.remove_suffix(1);
  if (user.find(':') != std::string_view::npos) {
    return invalid_rados_url(
        "must not contain a key; set `key` or `keyring` in Ceph's configuration file");
  }
  if (!is_rados_word(user, "._-", kMaxRadosName) || !is_rados_word(pool, "._-", kMaxRadosName)) {
    return invalid_rados_url(
        "the user and the pool must each have 1 to 128 letters, digits, dots, underscores or "
        "hyphens");
  }
  RadosUrl parsed{.user = std::string(user), .pool = std::string(pool)};
  const std::string_view option = url.substr(query);
  if (option.empty()) return parsed;
  if (!option.starts_with(kOption)) return invalid_rados_url("the only option is conf=PATH");
  parsed.config = option.substr(kOption.size());
  // Other nodes open the same URL, and Ceph reads a space or a comma as a separator.
  if (parsed.config.starts_with('/') &&
      is_rados_word(parsed.config, "._-/@+", kMaxRadosConfigPath)) {
    return parsed;
  }
  return invalid_rados_url(
      "conf must be an absolute path of at most 1024 letters, digits and characters of ._-/@+");
}

}  // namespace adapters
