#include "tests/containers/support/git_repository.h"

#include <vector>

#include "base/core/check.h"
#include "containers/adapters/git/git.h"

namespace tests {
namespace {

using adapters::GitPtr;

GitPtr<git_repository> open(const std::string& path) {
  adapters::start_git();
  git_repository* repository = nullptr;
  CHECK(git_repository_open_bare(&repository, path.c_str()) == 0);
  return GitPtr<git_repository>(repository);
}

struct Entry {
  const char* name;
  git_oid id;
  git_filemode_t mode;
};

git_oid make_tree(git_repository* repository, const std::vector<Entry>& entries) {
  git_treebuilder* builder = nullptr;
  CHECK(git_treebuilder_new(&builder, repository, nullptr) == 0);
  for (const Entry& entry : entries) {
    CHECK(git_treebuilder_insert(nullptr, builder, entry.name, &entry.id, entry.mode) == 0);
  }
  git_oid id{};
  CHECK(git_treebuilder_write(&id, builder) == 0);
  git_treebuilder_free(builder);
  return id;
}

std::string set_branch(git_repository* repository, const std::string& branch,
                       const git_oid& tree_id) {
  git_tree* found = nullptr;
  CHECK(git_tree_lookup(&found, repository, &tree_id) == 0);
  const GitPtr<git_tree> tree(found);
  git_signature* made = nullptr;
  CHECK(git_signature_new(&made, "somebody", "x@y", 1, 0) == 0);
  const GitPtr<git_signature> author(made);
  git_oid id{};
  CHECK(git_commit_create(&id, repository, nullptr, author.get(), author.get(), "UTF-8", "by hand",
                          tree.get(), 0, nullptr) == 0);
  git_reference* reference = nullptr;
  CHECK(git_reference_create(&reference, repository, ("refs/heads/" + branch).c_str(), &id, 1,
                             nullptr) == 0);
  git_reference_free(reference);
  return git_oid_tostr_s(&id);
}

git_oid make_blob(git_repository* repository, const std::string& content) {
  git_oid id{};
  CHECK(git_blob_create_from_buffer(&id, repository, content.data(), content.size()) == 0);
  return id;
}

}  // namespace

void make_git_repository(const std::string& path) {
  adapters::start_git();
  git_repository* repository = nullptr;
  CHECK(git_repository_init(&repository, path.c_str(), 1) == 0);
  git_repository_free(repository);
}

std::string rewrite_git_branch(const std::string& path, const std::string& branch,
                               const std::string& file, const std::string& content, bool is_link) {
  const auto repository = open(path);
  const git_oid blob = make_blob(repository.get(), content);
  const git_filemode_t mode = is_link ? GIT_FILEMODE_LINK : GIT_FILEMODE_BLOB;
  return set_branch(repository.get(), branch,
                    make_tree(repository.get(), {{file.c_str(), blob, mode}}));
}

void make_git_tree_bomb(const std::string& path, const std::string& branch, int depth) {
  const auto repository = open(path);
  git_oid id = make_blob(repository.get(), "x");
  git_filemode_t mode = GIT_FILEMODE_BLOB;
  for (int i = 0; i < depth; ++i) {
    id = make_tree(repository.get(), {{"a", id, mode}, {"b", id, mode}});
    mode = GIT_FILEMODE_TREE;
  }
  set_branch(repository.get(), branch, id);
}

}  // namespace tests
