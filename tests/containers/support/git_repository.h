#pragma once

#include <string>

namespace tests {

/// An empty one, as `git init --bare` makes it.
void make_git_repository(const std::string& path);

/// A branch as somebody makes it by hand, in place of what was there: of one file at its top, which
/// is a link if `is_link`. Returns the commit's id.
std::string rewrite_git_branch(const std::string& path, const std::string& branch,
                               const std::string& file, const std::string& content,
                               bool is_link = false);

/// The same with a folder in which a folder lies twice, in which a folder lies twice, and so on: a
/// few hundred bytes that claim to be `2 ^ depth` files.
void make_git_tree_bomb(const std::string& path, const std::string& branch, int depth);

}  // namespace tests
