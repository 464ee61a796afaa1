#include "containers/adapters/git/git_tree.h"

#include <fmt/format.h>

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace adapters {

using core::Errc;

namespace {

// Far beyond any cluster. A repository may come from anybody, and a small one may claim to have
// billions of files: the same few in each of many folders.
constexpr std::size_t kMostEntries = 500'000;
constexpr std::uint64_t kMostFileBytes = 128 << 20;  // Above the largest upload.
constexpr std::uint64_t kMostBytes = 1 << 30;
constexpr std::size_t kMaxTreePathBytes = 16'384;

class TreeReader {
 public:
  explicit TreeReader(git_repository& repository) : repository_(repository) {}

  core::Result<void> start(const git_commit& commit) {
    git_odb* objects = nullptr;
    if (git_repository_odb(&objects, &repository_) < 0) {
      return git_failure(Errc::corrupt, "cannot read the repository");
    }
    objects_.reset(objects);
    folders_.emplace_back("", *git_commit_tree_id(&commit));
    return {};
  }

  /// One folder after the other: they may lie within each other as deep as they like.
  core::Result<core::FileTree> read_all() {
    while (!folders_.empty()) {
      const auto [path, id] = std::move(folders_.back());
      folders_.pop_back();
      TRY_VOID(read_folder(path, id));
    }
    return std::move(files_);
  }

  core::Result<core::FileTree> take() { return std::move(files_); }

  core::Result<void> read_entry(std::string path, const git_tree_entry& entry) {
    if (++entries_ > kMostEntries) {
      return core::fail(
          Errc::limit,
          fmt::format("{}: the backup has more than {} files and directories", path, kMostEntries));
    }
    if (path.size() > kMaxTreePathBytes) {
      return core::fail(Errc::limit, fmt::format("{}...: the path is longer than {} bytes",
                                                 path.substr(0, 80), kMaxTreePathBytes));
    }
    const git_oid& id = *git_tree_entry_id(&entry);
    switch (git_tree_entry_filemode(&entry)) {
      case GIT_FILEMODE_TREE: folders_.emplace_back(std::move(path), id); return {};
      case GIT_FILEMODE_BLOB: return read_file(path, id, false);
      case GIT_FILEMODE_BLOB_EXECUTABLE: return read_file(path, id, true);
      default: return core::fail(Errc::corrupt, path + ": links are not allowed in a backup");
    }
  }

 private:
  core::Result<void> read_folder(const std::string& path, const git_oid& id) {
    git_tree* found = nullptr;
    const int code = git_tree_lookup(&found, &repository_, &id);
    const GitPtr<git_tree> tree(found);
    if (code < 0) return git_failure(Errc::corrupt, path + "/");
    const std::string before = path.empty() ? "" : path + "/";
    for (std::size_t i = 0; i < git_tree_entrycount(tree.get()); ++i) {
      const git_tree_entry* const entry = git_tree_entry_byindex(tree.get(), i);
      TRY_VOID(read_entry(before + git_tree_entry_name(entry), *entry));
    }
    return {};
  }

  /// Its size is known before it is unpacked: a small file may claim to be a huge one.
  core::Result<void> read_file(const std::string& path, const git_oid& id, bool is_executable) {
    std::size_t size = 0;
    git_object_t type = GIT_OBJECT_INVALID;
    if (git_odb_read_header(&size, &type, objects_.get(), &id) < 0) {
      return git_failure(Errc::corrupt, path);
    }
    bytes_ += size;
    if (size > kMostFileBytes || bytes_ > kMostBytes) {
      return core::fail(
          Errc::limit,
          fmt::format("{}: the file ({} bytes) exceeds the size limit of a backup", path, size));
    }
    git_blob* found = nullptr;
    const int code = git_blob_lookup(&found, &repository_, &id);
    const GitPtr<git_blob> blob(found);
    if (code < 0) return git_failure(Errc::corrupt, path);
    files_[path] = {std::string(static_cast<const char*>(git_blob_rawcontent(blob.get())),
                                static_cast<std::size_t>(git_blob_rawsize(blob.get()))),
                    is_executable};
    return {};
  }

  git_repository& repository_;
  GitPtr<git_odb> objects_;
  std::vector<std::pair<std::string, git_oid>> folders_;  // Still to be read.
  std::size_t entries_ = 0;
  std::uint64_t bytes_ = 0;
  core::FileTree files_;
};

}  // namespace

core::Result<core::FileTree> read_tree(git_repository& repository, const git_commit& commit) {
  TreeReader reader(repository);
  TRY_VOID(reader.start(commit));
  return reader.read_all();
}

core::Result<core::FileTree> read_one(git_repository& repository, const git_commit& commit,
                                      const std::string& path) {
  git_tree* found = nullptr;
  int code = git_commit_tree(&found, &commit);
  const GitPtr<git_tree> tree(found);
  if (code < 0) return git_failure(Errc::corrupt, "cannot read the commit");
  git_tree_entry* at = nullptr;
  code = git_tree_entry_bypath(&at, tree.get(), path.c_str());
  const GitPtr<git_tree_entry> entry(at);
  if (code == GIT_ENOTFOUND) return core::FileTree();
  if (code < 0) return git_failure(Errc::corrupt, path);
  TreeReader reader(repository);
  TRY_VOID(reader.start(commit));
  TRY_VOID(reader.read_entry(path, *entry));
  return reader.take();
}

core::Result<git_oid> write_tree(git_repository& repository, const core::FileTree& files) {
  git_index* made = nullptr;
  int code = git_index_new(&made);
  const GitPtr<git_index> index(made);
  if (code < 0) return git_failure(Errc::corrupt, "cannot create a git tree");
  for (const auto& [path, file] : files) {
    git_index_entry entry{};
    code = git_blob_create_from_buffer(&entry.id, &repository, file.content.data(),
                                       file.content.size());
    if (code < 0) return git_failure(Errc::corrupt, path);
    entry.mode = file.is_executable ? GIT_FILEMODE_BLOB_EXECUTABLE : GIT_FILEMODE_BLOB;
    entry.path = path.c_str();
    if (git_index_add(index.get(), &entry) < 0) return git_failure(Errc::invalid, path);
  }
  git_oid id{};
  if (git_index_write_tree_to(&id, index.get(), &repository) < 0) {
    return git_failure(Errc::corrupt, "cannot write a git tree");
  }
  return id;
}

}  // namespace adapters
