#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "containers/model/volume_jobs/tree_digest.h"
#include "containers/model/volumes/storage.h"

namespace ports {

/// An archive travels in chunks of this size, which bounds the memory of every hop.
inline constexpr std::size_t kArchiveChunkBytes = std::size_t{1} << 20;

/// A tar archive that is being created. One call at a time. Destroying the object ends the work.
class ArchiveReader {
 public:
  virtual ~ArchiveReader() = default;

  /// Returns the next chunk. Only the last one is short, and an empty one follows it.
  virtual Task<core::Result<std::string>> read() = 0;
};

/// A tar archive that is being extracted. One call at a time. Destroying the object ends the work.
/// Errors: `invalid` for a malformed or unsafe archive, and `full`.
class ArchiveWriter {
 public:
  virtual ~ArchiveWriter() = default;

  virtual Task<core::Result<void>> write(std::string bytes) = 0;

  /// Returns warnings about skipped entries. On success the staged data is complete and durable.
  virtual Task<core::Result<std::vector<std::string>>> finish() = 0;
};

enum class ArchiveUse : unsigned char {
  move,      // Between nodes. It keeps device files, and the storage must be renamable.
  user,      // An export or an import.
  live_user  // An export of files that may change meanwhile.
};

enum class StagedShape : unsigned char {
  directory,
  file,    // The archive must hold exactly one file.
  either,  // A file if the archive holds nothing but kSingleFileName, not even its root.
};

/// Copies, renames and deletes the data of volumes on this machine. New data is first *staged*
/// beside its storage, under a name that the caller chooses.
///
/// A call on a drive that hangs does not return, but it can be cancelled. Every call is safe to
/// repeat after an error or a crash. invalid: the storage cannot be handled, such as a Docker
/// volume with driver options.
class VolumeCopies {
 public:
  using Labels = std::map<std::string, std::string>;

  VolumeCopies() = default;
  VolumeCopies(const VolumeCopies&) = delete;
  VolumeCopies& operator=(const VolumeCopies&) = delete;
  virtual ~VolumeCopies() = default;

  /// Archives the storage. A single file becomes the entry kSingleFileName.
  virtual Task<core::Result<std::shared_ptr<ArchiveReader>>> pack(container::Storage storage,
                                                                  ArchiveUse use) = 0;

  /// Replaces the staged data of that name with an archive's content.
  virtual Task<core::Result<std::shared_ptr<ArchiveWriter>>> stage(container::Storage storage,
                                                                   std::string staging,
                                                                   ArchiveUse use,
                                                                   StagedShape shape) = 0;

  /// Reads all files of the staged data, or of the storage itself if `staging` is empty.
  virtual Task<core::Result<container::TreeDigest>> digest(container::Storage storage,
                                                           std::string staging) = 0;

  /// Renames the staged data to the storage, durably. A new Docker volume gets the labels.
  /// Call erase() for `staging` once this call will not be repeated. conflict: the storage is not
  /// empty. not_found: nothing was staged.
  virtual Task<core::Result<void>> publish(container::Storage storage, std::string staging,
                                           Labels labels) = 0;

  /// Renames the storage by appending `suffix`, durably. Returns false if neither name exists.
  /// With `is_replaced`, a Docker volume stays, empty and with its labels, for publish().
  virtual Task<core::Result<bool>> retire(container::Storage storage, std::string suffix,
                                          bool is_replaced) = 0;

  /// Deletes the staged data, or the storage itself if `staging` is empty. Succeeds if there is
  /// none. conflict: a container uses the Docker volume.
  virtual Task<core::Result<void>> erase(container::Storage storage, std::string staging) = 0;
};

}  // namespace ports
