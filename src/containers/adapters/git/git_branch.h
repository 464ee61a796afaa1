#pragma once

#include <optional>
#include <string>

#include "base/core/result.h"
#include "containers/ports/backup_remote.h"

namespace adapters {

// What ports::BackupRemote promises, by libgit2, on the calling thread and for as long as it takes.
//
// `cache` is the folder of a repository that is made there if there is none, so that only what is
// new has to come over the network. Nothing is lost with it; one that is damaged is made anew.

struct GitQuery {
  std::string path;    // The one file that is wanted; empty: all.
  std::string commit;  // Its id, or enough digits of it; empty: the newest.
};

/// None: there is no such branch. not_found: there is no such commit on it. limit, corrupt: it has
/// something that no backup has; the error names the path.
core::Result<std::optional<ports::GitCommit>> read_branch(const std::string& cache,
                                                          const ports::GitBranch& branch,
                                                          const GitQuery& query);

core::Result<std::string> add_to_branch(const std::string& cache, const ports::GitBranch& branch,
                                        const ports::NewGitCommit& commit);

}  // namespace adapters
