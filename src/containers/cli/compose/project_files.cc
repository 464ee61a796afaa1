#include "containers/cli/compose/project_files.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "base/adapters/files/file_start.h"
#include "base/cli/flags.h"
#include "base/core/encoding/codec.h"
#include "base/core/path.h"
#include "containers/adapters/uploads/read_upload.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/project/project_paths.h"

namespace app {
namespace {

namespace fs = std::filesystem;
using container::compose::kMaxReadOnlyUploadBytes;
using container::compose::kMaxUploadBytes;
using container::compose::NearbyFile;
using container::compose::source_text;

}  // namespace

ProjectFiles::ProjectFiles(const fs::path& directory, bool allows_outside,
                           FindDeployed find_deployed, MayStream may_stream)
    : allows_outside_(allows_outside),
      find_deployed_(std::move(find_deployed)),
      may_stream_(std::move(may_stream)) {
  std::error_code error;
  directory_ = fs::canonical(directory.empty() ? "." : directory, error);
  if (error) directory_ = directory;  // Reading its files reports the cause.
}

std::string ProjectFiles::add_named(const std::string& file, std::string content) {
  std::error_code error;
  const fs::path whole = fs::absolute(file, error);
  const fs::path real = fs::weakly_canonical(whole.parent_path(), error) / whole.filename();
  std::string path = file == "-" || error ? container::compose::project_path("", file)
                                          : real.lexically_relative(directory_).string();
  named_[path] = std::move(content);
  return path;
}

core::Result<fs::path> ProjectFiles::locate(const std::string& path, const std::string& name) {
  fs::path full = directory_ / path;
  if (path == "~" || path.starts_with("~/")) {
    const auto home = process_variable("HOME");
    if (!home) return core::fail(core::Errc::invalid, "~ cannot be expanded: set HOME");
    full = *home + path.substr(1);
  }
  full = full.lexically_normal();
  std::error_code error;
  fs::path real = fs::canonical(full, error);
  if (error == std::errc::no_such_file_or_directory || error == std::errc::not_a_directory) {
    return core::fail(core::Errc::not_found, "no such file: " + full.string());
  }
  if (error) return core::fail(core::Errc::invalid, full.string() + ": " + error.message());
  // `.env` is often a link to a shared file, and only its variables reach the stack.
  if (core::is_within(real.native(), directory_.native()) || path == ".env") return real;
  if (core::is_within(full.native(), directory_.native())) {
    const DeployedStack* deployed = nullptr;
    if (!allows_outside_ && find_deployed_) {
      TRY(deployed, find_deployed_());
    }
    const bool is_deployed =
        deployed != nullptr &&
        (deployed->files.contains(name) ||
         deployed->files.contains(container::compose::streamed_upload_name(path)));
    if (!allows_outside_ && !is_deployed) {
      return core::fail(core::Errc::invalid,
                        fmt::format("a symbolic link leads out of the project directory, to {}: "
                                    "pass --allow-outside to upload it",
                                    real.string()));
    }
    links_[path] = real.string();
  } else if (!allows_outside_) {
    return core::fail(
        core::Errc::invalid,
        real.string() + " is outside the project directory: pass --allow-outside to upload it");
  }
  outside_.insert(path);
  return real;
}

core::Result<NearbyFile> ProjectFiles::read_single(const std::string& path) {
  if (const auto named = named_.find(path); named != named_.end()) {
    return NearbyFile{.content = named->second};
  }
  TRY(const fs::path full, locate(path, container::compose::file_upload_name(path)));
  std::error_code error;
  const fs::file_status status = fs::status(full, error);
  if (!fs::is_regular_file(status)) {
    return core::fail(core::Errc::invalid, full.string() + " is not a regular file");
  }
  if (fs::file_size(full, error) > container::compose::kMostFileBytes) {
    return core::fail(core::Errc::limit, full.string() + " is larger than 1 MiB");
  }
  TRY(auto content,
      adapters::read_file_start(full.string(), container::compose::kMostFileBytes + 1));
  const bool is_executable = (status.permissions() & fs::perms::owner_exec) != fs::perms::none;
  return NearbyFile{.content = std::move(content).value_or(""), .is_executable = is_executable};
}

core::Result<NearbyFile> ProjectFiles::read_tree(const std::string& path, std::size_t max_bytes) {
  const auto full = locate(path, container::compose::tree_upload_name(path));
  if (!full && full.error().code == core::Errc::not_found) {
    return NearbyFile{.content = core::encoded(container::Upload())};
  }
  if (!full) return std::unexpected(full.error());
  std::size_t other_bytes = 0;
  for (const auto& [other, size] : tree_bytes_) other_bytes += size;
  if (other_bytes > kMaxReadOnlyUploadBytes + kMaxUploadBytes) {
    return core::fail(core::Errc::limit, "the other relative bind mounts exceed the size limit");
  }
  if (const auto failed = failed_trees_.find({path, max_bytes}); failed != failed_trees_.end()) {
    return std::unexpected(failed->second);
  }
  auto tree = adapters::read_upload(*full, max_bytes);
  if (!tree) failed_trees_.emplace(std::pair(path, max_bytes), tree.error());
  TRY(const container::Upload upload, std::move(tree));
  std::size_t files = 0;
  std::size_t bytes = 0;
  for (const auto& [name, entry] : upload.entries) {
    if (entry.kind != container::UploadEntry::Kind::directory) ++files;
    bytes += entry.content.size();
  }
  tree_bytes_[path] = bytes;
  listing_.push_back(fmt::format("{} ({} {}, {} bytes)", source_text(path), files,
                                 files == 1 ? "file" : "files", bytes));
  return NearbyFile{.content = core::encoded(upload)};
}

core::Result<NearbyFile> ProjectFiles::read_fingerprint(const std::string& path) {
  if (may_stream_ && !may_stream_()) {
    return core::fail(core::Errc::not_found, "the cluster accepts no large source");
  }
  const std::string tree = container::compose::tree_upload_name(path);
  TRY(const fs::path full, locate(path, tree));
  // The parser has read the source, and found that it does not fit beside the others.
  if (uploads_.erase(tree) > 0) {
    tree_bytes_.erase(path);
    listing_.pop_back();
  }
  const adapters::SourceSummary summary = adapters::summarize_source(full);
  streamed_[source_text(path)] = {full.string(), summary.files, summary.bytes};
  return NearbyFile{.content = summary.fingerprint};
}

core::Result<NearbyFile> ProjectFiles::read_mode(const std::string& path) {
  TRY(const fs::path full, locate(path, container::compose::file_upload_name(path)));
  struct stat status {};
  if (::stat(full.c_str(), &status) != 0 || (status.st_mode & S_IROTH) != 0) {
    return core::fail(core::Errc::not_found, full.string() + " is not a private file");
  }
  return NearbyFile{
      .content = fmt::format("{:o} {} {}", status.st_mode & 0777, status.st_uid, status.st_gid)};
}

core::Result<NearbyFile> ProjectFiles::read(const std::string& name) {
  if (const auto known = uploads_.find(name); known != uploads_.end()) return known->second;
  const auto source = container::compose::read_upload_name(name);
  if (source.is_mode || source.is_config_mode || source.is_streamed) {
    TRY(NearbyFile note,
        source.is_streamed ? read_fingerprint(source.path) : read_mode(source.path));
    return uploads_[name] = std::move(note);
  }
  const bool is_tree = source.is_tree || source.is_large_tree;
  const std::size_t max_bytes = source.is_large_tree ? kMaxReadOnlyUploadBytes : kMaxUploadBytes;
  TRY(NearbyFile file, is_tree ? read_tree(source.path, max_bytes) : read_single(source.path));
  if (!is_tree) {
    listing_.push_back(fmt::format("{} ({} bytes)", source_text(source.path), file.content.size()));
  }
  if (const auto link = links_.find(source.path); link != links_.end()) {
    listing_.back() += " from " + link->second;
  }
  uploads_[is_tree ? container::compose::tree_upload_name(source.path) : name] = file;
  return file;
}

}  // namespace app
