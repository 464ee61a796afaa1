#include "containers/adapters/git/git_branch.h"

#include <fmt/format.h>

#include <array>
#include <filesystem>
#include <iterator>

#include "containers/adapters/git/git.h"
#include "containers/adapters/git/git_remote.h"
#include "containers/adapters/git/git_tree.h"

namespace adapters {

namespace fs = std::filesystem;
using core::Errc;

namespace {

// Each commit leaves some small files in the cache, which nobody packs. This many in one of its 256
// folders are about 6,000 in all: then it is made anew, of one pack.
constexpr std::ptrdiff_t kMostInFolder = 24;

bool is_littered(const std::string& cache) {
  std::error_code error;
  const fs::directory_iterator folder(cache + "/objects/17", error);
  return !error && std::distance(begin(folder), end(folder)) > kMostInFolder;
}

void drop(const std::string& cache) {
  std::error_code error;
  fs::remove_all(cache, error);
}

core::Result<GitPtr<git_repository>> open_cache(const std::string& cache) {
  start_git();
  if (is_littered(cache)) drop(cache);
  git_repository* made = nullptr;
  // One that is there already stays as it is.
  const int code = git_repository_init(&made, cache.c_str(), 1);
  GitPtr<git_repository> repository(made);
  if (code < 0) return git_failure(Errc::corrupt, "cannot create the local git cache at " + cache);
  return repository;
}

/// What is wrong with the cache is mended by a new one: a process that was killed may have left it
/// locked, or half written.
template <class Work>
auto with_cache(const std::string& cache, Work work) -> decltype(work()) {
  auto done = work();
  if (done || done.error().code != Errc::corrupt) return done;
  drop(cache);
  return work();
}

std::string text_of(const git_oid& id) {
  std::array<char, GIT_OID_HEXSZ + 1> text{};
  git_oid_tostr(text.data(), text.size(), &id);
  return text.data();
}

core::Result<GitPtr<git_commit>> find_commit(git_repository& repository, const git_oid& head,
                                             const std::string& wanted) {
  git_commit* found = nullptr;
  int code = 0;
  if (wanted.empty()) {
    code = git_commit_lookup(&found, &repository, &head);
  } else {
    git_oid id{};
    code = git_oid_fromstrn(&id, wanted.data(), wanted.size());
    if (code == 0) code = git_commit_lookup_prefix(&found, &repository, &id, wanted.size());
  }
  GitPtr<git_commit> commit(found);
  if (code == 0) return commit;
  if (wanted.empty()) return git_failure(Errc::corrupt, text_of(head));
  return git_failure(Errc::not_found, fmt::format("commit {} is not on the branch", wanted));
}

core::Result<std::optional<ports::GitCommit>> read(const std::string& cache,
                                                   const ports::GitBranch& branch,
                                                   const GitQuery& query) {
  TRY(const GitPtr<git_repository> repository, open_cache(cache));
  GitRemote remote(*repository, branch);
  TRY(const std::optional<git_oid> head, remote.find_head());
  if (!head) return std::nullopt;
  TRY_VOID(remote.fetch());
  TRY(const GitPtr<git_commit> commit, find_commit(*repository, *head, query.commit));
  ports::GitCommit read{.id = text_of(*git_commit_id(commit.get())), .files = {}};
  TRY(read.files, query.path.empty() ? read_tree(*repository, *commit)
                                     : read_one(*repository, *commit, query.path));
  return read;
}

core::Result<git_oid> write_commit(git_repository& repository, const ports::NewGitCommit& commit) {
  TRY(const git_oid tree_id, write_tree(repository, commit.files));
  git_tree* made = nullptr;
  int code = git_tree_lookup(&made, &repository, &tree_id);
  const GitPtr<git_tree> tree(made);
  git_signature* signed_by = nullptr;
  if (code == 0) {
    code = git_signature_new(&signed_by, commit.author.c_str(), "clouduler@localhost",
                             commit.at_ms / 1000, 0);
  }
  const GitPtr<git_signature> author(signed_by);
  git_commit* found = nullptr;
  git_oid parent_id{};
  if (code == 0 && !commit.parent.empty()) {
    code = git_oid_fromstr(&parent_id, commit.parent.c_str());
    if (code == 0) code = git_commit_lookup(&found, &repository, &parent_id);
  }
  const GitPtr<git_commit> parent(found);
  const git_commit* parents[] = {parent.get()};
  git_oid id{};
  if (code == 0) {
    code = git_commit_create(&id, &repository, nullptr, author.get(), author.get(), "UTF-8",
                             commit.message.c_str(), tree.get(), parent ? 1 : 0, parents);
  }
  if (code < 0) return git_failure(Errc::corrupt, "cannot create a commit");
  return id;
}

core::Result<std::string> add(const std::string& cache, const ports::GitBranch& branch,
                              const ports::NewGitCommit& commit) {
  TRY(const GitPtr<git_repository> repository, open_cache(cache));
  GitRemote remote(*repository, branch);
  TRY(const std::optional<git_oid> head, remote.find_head());
  if ((head ? text_of(*head) : "") != commit.parent) {
    return core::fail(Errc::conflict,
                      branch.url + ": another client changed the branch during the backup");
  }
  // The parent is in the cache, unless that was made anew since it was read.
  if (head) TRY_VOID(remote.fetch());
  TRY(const git_oid id, write_commit(*repository, commit));
  TRY_VOID(remote.push(id));
  return text_of(id);
}

}  // namespace

core::Result<std::optional<ports::GitCommit>> read_branch(const std::string& cache,
                                                          const ports::GitBranch& branch,
                                                          const GitQuery& query) {
  return with_cache(cache, [&] { return read(cache, branch, query); });
}

core::Result<std::string> add_to_branch(const std::string& cache, const ports::GitBranch& branch,
                                        const ports::NewGitCommit& commit) {
  return with_cache(cache, [&] { return add(cache, branch, commit); });
}

}  // namespace adapters
