#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace container::compose {

// A project path names a file on the machine that deploys: relative to the project directory, or
// absolute, or starting with `~`. Only the command line resolves it. Requests, stored inputs and
// backups use upload names instead, which never contain a `..` component.

/// Joins `path` to the project path `base`, and removes `.` and inner `..` components. The project
/// directory itself is the empty path.
std::string project_path(std::string_view base, std::string_view path);

/// The project path of the directory that contains `path`.
std::string parent_of(std::string_view path);

/// Whether a project path is absolute, or starts with `..` or `~`.
bool leaves_project(std::string_view path);

/// The upload name of a single file. Inside the project, it is the path itself.
std::string file_upload_name(const std::string& path);

/// The upload name of a bind mount's source. Its content is an encoded Upload, which has no entries
/// if the source does not exist.
std::string tree_upload_name(const std::string& path);

/// Asks the command line to read the tree_upload_name() with the limit for read-only directories.
/// No request or stored input has this name.
std::string large_tree_name(const std::string& path);

/// The upload name of a read-only bind's mode. It exists only for a file that other users cannot
/// read, and contains `MODE UID GID`, such as `600 1000 1000`. If it is empty, the file is
/// encrypted like a private one, but mounted like any other.
std::string mode_upload_name(const std::string& path);

/// Like mode_upload_name(), for the file of a config or secret.
std::string config_mode_upload_name(const std::string& path);

/// The upload name that stands for a writable bind's source that is too large to upload. It
/// replaces the tree_upload_name(), and contains the source's fingerprint in hexadecimal.
std::string streamed_upload_name(const std::string& path);

struct UploadName {
  std::string path;  // A project path.
  bool is_tree = false;
  bool is_mode = false;
  bool is_streamed = false;
  bool is_config_mode = false;
  bool is_large_tree = false;
};

/// Reverses the functions above.
UploadName read_upload_name(const std::string& name);

/// A project path as a compose file writes the source of a bind, such as `./data`.
std::string source_text(const std::string& path);

/// The source_text() of an upload name that stands for a bind's source; otherwise empty.
std::string bind_source_in(const std::string& name);

/// The key of the volume that holds a writable relative bind.
std::string bind_volume_key(const std::string& path);

}  // namespace container::compose
