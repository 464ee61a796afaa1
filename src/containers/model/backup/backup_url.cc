#include "containers/model/backup/backup_url.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/url.h"

namespace container {
namespace {

using core::Errc;
using core::fail;

constexpr std::size_t kLongestUrl = 2'048;
constexpr std::size_t kLongestBranch = 200;

bool has_controls(std::string_view text) {
  return std::any_of(text.begin(), text.end(),
                     [](char c) { return static_cast<unsigned char>(c) <= ' ' || c == '\x7f'; });
}

core::Result<RemoteKind> check_authority(const core::UrlParts& url, RemoteKind kind) {
  if (url.user && url.user->find(':') != std::string_view::npos) {
    return fail(Errc::invalid,
                "the URL must not contain a password, because the backup status shows the URL; "
                "pass the password separately (--password-file)");
  }
  if (url.address.empty() || url.path.empty()) {
    return fail(Errc::invalid, "the URL must have a host and a path");
  }
  return kind;
}

bool is_good_part(std::string_view part) {
  constexpr std::string_view kOthers = "-_.";
  const auto fits = [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           kOthers.find(c) != std::string_view::npos;
  };
  return !part.empty() && part.front() != '.' && part.front() != '-' && part.back() != '.' &&
         !part.ends_with(".lock") && part.find("..") == std::string_view::npos &&
         std::all_of(part.begin(), part.end(), fits);
}

}  // namespace

core::Result<RemoteKind> check_backup_url(std::string_view url) {
  if (has_controls(url) || url.size() > kLongestUrl) {
    return fail(
        Errc::invalid,
        fmt::format("the URL must not contain spaces or be longer than {} bytes", kLongestUrl));
  }
  if (url.starts_with('/')) return RemoteKind::path;
  const core::UrlParts parts = core::split_url(url);
  if (parts.scheme == "ssh") return check_authority(parts, RemoteKind::ssh);
  if (parts.scheme == "https") return check_authority(parts, RemoteKind::https);
  // git@host:path
  const std::size_t colon = url.find(':');
  const bool has_host = colon != std::string_view::npos && colon > 0 && colon + 1 < url.size() &&
                        url.substr(0, colon).find('/') == std::string_view::npos;
  if (has_host && url.find("://") == std::string_view::npos) return RemoteKind::ssh;
  return fail(Errc::invalid, fmt::format("invalid repository '{}': use an absolute path on the "
                                         "nodes, USER@HOST:PATH, or an ssh:// or https:// URL",
                                         url));
}

core::Result<void> check_branch_name(std::string_view name) {
  bool is_good = !name.empty() && name.size() <= kLongestBranch && name.back() != '/';
  for (std::string_view rest = name; is_good && !rest.empty();) {
    const std::size_t end = std::min(rest.find('/'), rest.size());
    is_good = is_good_part(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  if (is_good) return {};
  return fail(
      Errc::invalid,
      fmt::format(
          "invalid branch name '{}': use letters, digits, '-', '_' and '.', with '/' between parts",
          name));
}

}  // namespace container
