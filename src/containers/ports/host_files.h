#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/core/shared.h"
#include "base/ports/task.h"
#include "containers/model/spec/upload.h"

namespace ports {

using SharedUpload = core::Shared<container::Upload>;

/// The name of the file in a volume that was seeded from a single file.
inline constexpr const char* kSingleFileName = "file";

/// Storage of this machine that containers may be given, as it is found at this moment.
struct HostDrive {
  std::string path;  // Absolute.
  bool is_replicated = false;
  std::string id;  // As it lies on the drive (rule Q42).
  /// Of the cluster: that of the newest node which has had it, if it is replicated. A node makes it
  /// its own one unless it is newer (rule Q33).
  std::uint64_t generation = 1;
  bool operator==(const HostDrive&) const = default;
};

/// An existing file or directory inside a volume.
struct Subpath {
  std::string absolute;   // It contains no symbolic link.
  bool is_empty = false;  // It is a directory without entries.
};

/// What a node prepares on its own file system before it makes a container.
///
/// Called from one thread. Storage that hangs holds up nobody but who asks for it.
class HostFiles {
 public:
  HostFiles() = default;
  HostFiles(const HostFiles&) = delete;
  HostFiles& operator=(const HostFiles&) = delete;
  virtual ~HostFiles() = default;

  /// The drives that could be read and written when that was last tried, by name. One that is not
  /// mounted is not among them.
  virtual std::map<std::string, HostDrive> drives() const = 0;

  /// Makes sure that there is a folder (or a file) at `path` on the drive; returns its absolute
  /// path. unavailable: the drive cannot be used now. unknown: it hangs.
  virtual Task<core::Result<std::string>> prepare(std::string drive, std::string path) = 0;

  /// Resolves `path` inside the absolute directory `root`, and creates nothing. invalid: the path
  /// does not exist, or a symbolic link leads out of `root`.
  virtual Task<core::Result<Subpath>> find_subpath(std::string root, std::string path) = 0;

  /// Starts to seed the directory at `path` on the drive. Returns the absolute path of an empty,
  /// private directory for the caller to fill, or none if `path` needs no seeding. `token` must be
  /// new for each call. Completes a seeding that was committed and then interrupted.
  virtual Task<core::Result<std::optional<std::string>>> begin_seed(std::string drive,
                                                                    std::string path,
                                                                    std::string token) = 0;

  /// Gives `path` the owner, mode and files of the private directory, durably. If another caller
  /// has seeded `path` or written to it since begin_seed(), succeeds and changes nothing there.
  /// It has no timeout, and can be cancelled. Sets the cause `ownership_refused`.
  virtual Task<core::Result<void>> commit_seed(std::string drive, std::string path,
                                               std::string token) = 0;

  /// The progress of a running commit_seed(), for people. Empty: unknown.
  virtual std::string seed_progress(const std::string& drive, const std::string& token) const = 0;

  /// Deletes the private directory of a seeding that failed or was cancelled.
  virtual Task<core::Result<void>> abort_seed(std::string drive, std::string path,
                                              std::string token) = 0;

  /// Creates the directory `path` if it is missing, unless an earlier call with the same `owner`,
  /// `path` and `version` has succeeded on this machine.
  virtual Task<core::Result<void>> create_once(std::string path, std::string owner,
                                               std::uint64_t version) = 0;

  /// Keeps a file of that content, which containers only read; returns its absolute path.
  virtual Task<core::Result<std::string>> keep(std::string content, bool is_executable) = 0;

  /// Keeps a directory with that content, which containers only read; returns its absolute path.
  /// Here and below, `token` must be new for each seeding.
  virtual Task<core::Result<std::string>> keep_directory(SharedUpload upload,
                                                         std::string token) = 0;

  /// Creates the file or directory at `path` on the drive from the upload, atomically and durably.
  /// Changes nothing if `path` exists.
  virtual Task<core::Result<void>> seed_path(std::string drive, std::string path,
                                             SharedUpload upload, std::string token) = 0;

  /// Records durably that the volume which is about to be created with this token is incomplete.
  virtual Task<core::Result<void>> begin_volume_seed(std::string token) = 0;

  /// If the token is still recorded, writes the upload into the volume's directory and then deletes
  /// the record. invalid: the token is recorded and there is no upload.
  virtual Task<core::Result<void>> finish_volume_seed(std::string token, std::string directory,
                                                      SharedUpload upload) = 0;
};

}  // namespace ports
