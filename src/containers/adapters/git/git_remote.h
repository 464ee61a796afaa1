#pragma once

#include <optional>
#include <string>

#include "containers/adapters/git/git.h"
#include "containers/ports/backup_remote.h"

namespace adapters {

/// A branch elsewhere, as seen from a repository here. Its calls take as long as the network does.
/// Errors say what is wrong there.
class GitRemote {
 public:
  /// Both must outlive it.
  GitRemote(git_repository& repository, const ports::GitBranch& branch);
  ~GitRemote();
  GitRemote(const GitRemote&) = delete;
  GitRemote& operator=(const GitRemote&) = delete;

  /// The branch's newest commit. None: there is no such branch.
  core::Result<std::optional<git_oid>> find_head();

  /// Brings that commit and all before it here.
  core::Result<void> fetch();

  /// Makes `commit` the branch's newest one. conflict: it does not come after what is there.
  core::Result<void> push(const git_oid& commit);

 private:
  static int on_credentials(git_credential** out, const char* url, const char* user,
                            unsigned allowed, void* self);
  static int on_certificate(git_cert* certificate, int is_valid, const char* host, void* self);
  static int on_pushed(const char* reference, const char* refusal, void* self);
  int give_credentials(git_credential** out, const std::string& user, unsigned allowed);
  int check_host_key(const git_cert_hostkey& key, const std::string& host);
  int refuse(int code, std::string why);

  git_remote_callbacks callbacks();
  core::Result<void> open();
  std::unexpected<core::Error> failure(int code);

  git_repository& repository_;
  const ports::GitBranch& branch_;
  const std::string reference_;  // refs/heads/...
  GitPtr<git_remote> remote_;
  bool has_tried_ = false;  // The key or password: a host asks for them again if it refuses them.
  std::string refusal_;     // Why one of our own callbacks, or the host, ended it.
};

}  // namespace adapters
