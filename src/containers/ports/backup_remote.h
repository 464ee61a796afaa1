#pragma once

#include <optional>
#include <string>

#include "base/core/file_tree.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"

namespace ports {

/// A branch of a git repository, and what opens it.
struct GitBranch {
  std::string url;  // A path, or of SSH or HTTPS.
  std::string name;
  std::string ssh_key;   // The text of a private key.
  std::string password;  // Or a token; its user is in the URL.
  std::string host_key;  // An SSH host has to show it: SHA256:..., or several, with commas.
  bool operator==(const GitBranch&) const = default;
};

struct GitCommit {
  std::string id;
  core::FileTree files;
  bool operator==(const GitCommit&) const = default;
};

struct NewGitCommit {
  std::string parent;    // Empty: it begins the branch.
  core::FileTree files;  // All that the commit has.
  std::string message;
  std::string author;
  core::WallMs at_ms = 0;
  bool operator==(const NewGitCommit&) const = default;
};

/// Where a cluster's content is backed up to. However long the remote takes, an answer comes within
/// some minutes, and nothing else waits for it.
///
/// Errors say what is wrong with the remote, for people: it is down, does not know the key, is
/// full.
class BackupRemote {
 public:
  BackupRemote() = default;
  BackupRemote(const BackupRemote&) = delete;
  BackupRemote& operator=(const BackupRemote&) = delete;
  virtual ~BackupRemote() = default;

  /// The branch's newest commit, with the file at `path` if it has one. None: there is no such
  /// branch yet.
  virtual Task<core::Result<std::optional<GitCommit>>> newest(GitBranch branch,
                                                              std::string path) = 0;

  /// Puts a commit on the branch, and never anything in place of another; returns its id.
  /// conflict: the parent is not the newest one any more, and nothing happened.
  virtual Task<core::Result<std::string>> add(GitBranch branch, NewGitCommit commit) = 0;
};

}  // namespace ports
