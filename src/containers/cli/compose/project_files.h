#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "containers/cli/compose/deployed_stack.h"
#include "containers/model/compose/syntax/place.h"

namespace app {

/// Whether the cluster accepts a writable bind whose source is too large to upload.
using MayStream = std::function<bool()>;

struct StreamedSource {
  std::string path;  // Absolute, without symbolic links.
  std::uint64_t files = 0;
  std::uint64_t bytes = 0;
};

/// Reads the files of a compose project for the parser, and keeps them for the upload. This is the
/// only place where `..` and `~` are resolved.
class ProjectFiles {
 public:
  /// `allows_outside`: existing files outside `directory` may be read. Otherwise a symbolic link
  /// that leads there is followed only if the deployed stack has a file with the name of the link.
  ProjectFiles(const std::filesystem::path& directory, bool allows_outside,
               FindDeployed find_deployed = {}, MayStream may_stream = {});

  /// Registers a file that the user named on the command line, and returns its project path.
  std::string add_named(const std::string& file, std::string content);

  /// Implements container::compose::Files.
  core::Result<container::compose::NearbyFile> read(const std::string& name);

  const std::filesystem::path& directory() const { return directory_; }
  /// The files that were read, by upload name.
  const std::map<std::string, container::compose::NearbyFile>& uploads() const { return uploads_; }
  /// A line for each upload, with its path and size.
  const std::vector<std::string>& listing() const { return listing_; }
  /// The sources that are too large to upload, by their text in a compose file, such as `./data`.
  const std::map<std::string, StreamedSource>& streamed() const { return streamed_; }
  /// The project paths that were read although they are outside the project directory.
  const std::set<std::string>& outside() const { return outside_; }

 private:
  core::Result<std::filesystem::path> locate(const std::string& path, const std::string& name);
  core::Result<container::compose::NearbyFile> read_single(const std::string& path);
  core::Result<container::compose::NearbyFile> read_mode(const std::string& path);
  core::Result<container::compose::NearbyFile> read_tree(const std::string& path,
                                                         std::size_t max_bytes);
  core::Result<container::compose::NearbyFile> read_fingerprint(const std::string& path);

  std::filesystem::path directory_;  // Absolute, without symbolic links.
  bool allows_outside_;
  FindDeployed find_deployed_;
  MayStream may_stream_;  // Empty: it does.
  std::map<std::string, StreamedSource> streamed_;
  std::map<std::string, std::string> named_;  // Contents by project path.
  std::map<std::string, container::compose::NearbyFile> uploads_;
  std::vector<std::string> listing_;
  std::set<std::string> outside_;
  std::map<std::string, std::string> links_;  // Targets outside the project, by project path.
  std::map<std::pair<std::string, std::size_t>, core::Error>
      failed_trees_;                               // By project path and limit, to scan only once.
  std::map<std::string, std::size_t> tree_bytes_;  // By project path.
};

}  // namespace app
