#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/task.h"

namespace ports {

/// A temporary file in the format of `docker save`. It is deleted with this object.
class ImageArchive {
 public:
  virtual ~ImageArchive() = default;

  virtual Task<core::Result<void>> write(std::uint64_t offset, std::string bytes) = 0;

  /// Returns fewer bytes only at the end of the file.
  virtual Task<core::Result<std::string>> read(std::uint64_t offset, std::size_t length) = 0;

  /// The size that the file has when it is complete.
  virtual std::uint64_t size() const = 0;

  /// Loads the image into Docker as `name`, and ignores the names in the archive.
  /// invalid: the archive is malformed, or its image does not have the ID `id`.
  virtual Task<core::Result<void>> load(std::string id, std::string name) = 0;
};

using ImageArchivePtr = std::shared_ptr<ImageArchive>;

/// Creates archives. Both methods fail with `full` before the disk runs out of space.
class ImageArchives {
 public:
  virtual ~ImageArchives() = default;

  /// An empty archive that is to receive `size` bytes.
  virtual Task<core::Result<ImageArchivePtr>> create(std::uint64_t size) = 0;

  /// The archive of a local image.
  virtual Task<core::Result<ImageArchivePtr>> save(std::string name) = 0;
};

/// A file system's size. As in df, the figures leave out the space that is reserved for root.
struct DiskSpace {
  std::uint64_t total_bytes = 0;
  std::uint64_t free_bytes = 0;
  std::uint64_t total_inodes = 0;  // 0: the file system has no fixed number, like Btrfs.
  std::uint64_t free_inodes = 0;

  /// The larger of the used shares of bytes and inodes, rounded up.
  std::uint32_t used_percent() const {
    const auto used = [](std::uint64_t free, std::uint64_t total) {
      return free >= total ? 0
                           : 100 - static_cast<std::uint32_t>(100 * static_cast<double>(free) /
                                                              static_cast<double>(total));
    };
    return std::max(used(free_bytes, total_bytes), used(free_inodes, total_inodes));
  }
};

/// The file systems on which Docker stores its data. They are often the same one.
struct DockerDisks {
  DiskSpace data_root;  // Volumes, logs and the containers' metadata.
  DiskSpace images;     // Images and the containers' writable layers.
};

/// The images of this machine's Docker. IDs are Docker's own, and depend on its image store.
class LocalImages {
 public:
  using References = std::map<std::string, std::vector<std::string>>;
  virtual ~LocalImages() = default;

  /// The ID of the image with this name; none if it is absent.
  virtual Task<core::Result<std::optional<std::string>>> find(std::string name) = 0;

  /// The tags and digests of all images, by ID.
  virtual Task<core::Result<References>> list() = 0;

  /// The IDs of the images of all containers, stopped and foreign ones included.
  virtual Task<core::Result<std::set<std::string>>> in_use() = 0;

  /// Gives the image `id` the name `REPOSITORY:TAG`. not_found: Docker has no such image.
  virtual Task<core::Result<void>> tag(std::string id, std::string name) = 0;

  /// Removes a tag, a digest or an ID, without force. The image goes with its last reference,
  /// and so do the unnamed and unused build steps below it. Succeeds if the reference is absent.
  /// conflict: a container uses the image.
  virtual Task<core::Result<void>> remove(std::string reference) = 0;

  virtual Task<core::Result<DockerDisks>> disks() = 0;
};

/// The durable record of the images that this node pulled or received.
class ImageRecordFile {
 public:
  virtual ~ImageRecordFile() = default;

  /// None: it was never written.
  virtual Task<core::Result<std::optional<std::string>>> read() = 0;

  /// Replaces the content atomically. Writes take effect in the order of the calls.
  virtual Task<core::Result<void>> write(std::string bytes) = 0;
};

struct RegistryCredentials {
  std::string registry;  // HOST or HOST:PORT.
  std::string username;
  std::string password;
};

class RegistryCheck {
 public:
  virtual ~RegistryCheck() = default;

  /// Succeeds if the registry accepts the credentials. Stores nothing.
  virtual Task<core::Result<void>> verify(RegistryCredentials credentials) = 0;
};

}  // namespace ports
