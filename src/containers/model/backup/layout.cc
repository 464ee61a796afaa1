#include "containers/model/backup/layout.h"

#include <array>
#include <cstddef>

#include "base/core/encoding/ascii.h"
#include "containers/model/compose/paths.h"

namespace container {
namespace {

constexpr std::string_view kGit = ".git";

/// What git, or a file system that somebody checks it out to, would take for something of its own.
struct Disguise {
  char plain;
  std::string_view code;
};
constexpr std::array<Disguise, 4> kDisguises{
    {{'.', "%2E"}, {'%', "%25"}, {'\\', "%5C"}, {'~', "%7E"}}};

/// In any case: some file systems do not tell them apart.
bool begins_as_git(std::string_view part) {
  return core::equal_without_case(part.substr(0, kGit.size()), kGit);
}

const Disguise* disguise_at(std::string_view path, std::size_t at) {
  const bool begins_part = at == 0 || path[at - 1] == '/';
  for (const Disguise& one : kDisguises) {
    if (path[at] != one.plain) continue;
    return one.plain != '.' || (begins_part && begins_as_git(path.substr(at))) ? &one : nullptr;
  }
  return nullptr;
}

}  // namespace

std::string to_git_path(std::string_view path) {
  std::string made;
  for (std::size_t at = 0; at < path.size(); ++at) {
    if (const Disguise* const one = disguise_at(path, at)) {
      made += one->code;
    } else {
      made += path[at];
    }
  }
  return made;
}

std::optional<std::string> from_git_path(std::string_view path) {
  std::string made;
  while (!path.empty()) {
    std::size_t taken = 1;
    char plain = path.front();
    for (const Disguise& one : kDisguises) {
      if (!path.starts_with(one.code)) continue;
      plain = one.plain;
      taken = one.code.size();
    }
    made += plain;
    path.remove_prefix(taken);
  }
  const bool is_sound = !made.empty() && compose::normalised(made) == made;
  return is_sound ? std::optional(std::move(made)) : std::nullopt;
}

std::string StackFolder::open_file(std::string_view path) const {
  return path_ + "files/" + to_git_path(path);
}

std::string StackFolder::sealed_file(std::string_view path) const {
  return path_ + "sealed/" + to_git_path(path);
}

}  // namespace container
