#include "containers/adapters/git/git.h"

#include <cstdlib>

#include "base/core/check.h"

namespace adapters {

void start_git() {
  static const bool is_started = [] {
    // SSH fails without HOME, which systemd does not set. We check host keys ourselves.
    ::setenv("HOME", "/nonexistent", 0);
    CHECK(git_libgit2_init() > 0);
    for (const int level : {GIT_CONFIG_LEVEL_PROGRAMDATA, GIT_CONFIG_LEVEL_SYSTEM,
                            GIT_CONFIG_LEVEL_XDG, GIT_CONFIG_LEVEL_GLOBAL}) {
      git_libgit2_opts(GIT_OPT_SET_SEARCH_PATH, level, "");
    }
    // It protects from hooks and filters in somebody else's repository, of which none are run here.
    git_libgit2_opts(GIT_OPT_SET_OWNER_VALIDATION, 0);
    return true;
  }();
  (void)is_started;
}

std::string git_complaint() {
  const git_error* const error = git_error_last();
  return error == nullptr || error->message == nullptr ? "unknown error" : error->message;
}

std::unexpected<core::Error> git_failure(core::Errc code, const std::string& what) {
  return core::fail(code, what + ": " + git_complaint());
}

}  // namespace adapters
