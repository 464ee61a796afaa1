#pragma once

#include <string>

#include "base/core/file_tree.h"
#include "containers/adapters/git/git.h"

namespace adapters {

/// All files of a commit. limit, corrupt: it has more than any backup, or something else than
/// files; the error names the path.
core::Result<core::FileTree> read_tree(git_repository& repository, const git_commit& commit);

/// The file at `path` alone, or none.
core::Result<core::FileTree> read_one(git_repository& repository, const git_commit& commit,
                                      const std::string& path);

/// The id of a tree with just these files.
core::Result<git_oid> write_tree(git_repository& repository, const core::FileTree& files);

}  // namespace adapters
