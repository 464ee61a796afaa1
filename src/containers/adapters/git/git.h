#pragma once

#include <git2.h>

#include <memory>
#include <string>

#include "base/core/result.h"

namespace adapters {

// Owners of libgit2's objects, and its errors as ours.

struct FreeGit {
  void operator()(git_repository* repository) const { git_repository_free(repository); }
  void operator()(git_remote* remote) const { git_remote_free(remote); }
  void operator()(git_odb* objects) const { git_odb_free(objects); }
  void operator()(git_index* index) const { git_index_free(index); }
  void operator()(git_commit* commit) const { git_commit_free(commit); }
  void operator()(git_tree* tree) const { git_tree_free(tree); }
  void operator()(git_tree_entry* entry) const { git_tree_entry_free(entry); }
  void operator()(git_blob* blob) const { git_blob_free(blob); }
  void operator()(git_reference* reference) const { git_reference_free(reference); }
  void operator()(git_signature* signature) const { git_signature_free(signature); }
  void operator()(git_patch* patch) const { git_patch_free(patch); }
};
template <class T>
using GitPtr = std::unique_ptr<T, FreeGit>;

/// Before any other call of libgit2, as often as one likes. From there on it reads nobody's
/// configuration.
void start_git();

/// What libgit2 last complained about in this thread.
std::string git_complaint();

/// `what`: what was tried.
std::unexpected<core::Error> git_failure(core::Errc code, const std::string& what);

}  // namespace adapters
