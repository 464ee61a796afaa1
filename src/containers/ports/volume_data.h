#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "containers/model/compose/limits.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/spec/upload.h"
#include "containers/model/volumes/storage.h"

namespace ports {

/// The data of volumes on this machine, in Docker volumes and on drives.
class VolumeData {
 public:
  VolumeData() = default;
  VolumeData(const VolumeData&) = delete;
  VolumeData& operator=(const VolumeData&) = delete;
  virtual ~VolumeData() = default;

  /// Returns the state of each storage, in order. Fails if Docker or one of the drives does not
  /// respond. The users of a drive path include containers that bind it or a path inside it.
  virtual Task<core::Result<std::vector<container::StorageState>>> inspect(
      std::vector<container::Storage> storages) = 0;

  /// Like inspect(), but without the users, which take a list of all containers to find.
  virtual Task<core::Result<container::StorageState>> inspect_files(container::Storage storage) = 0;

  /// Returns the container::upload_digest() of the storage's files. Empty: no upload produces these
  /// files, for example because they exceed its limits. It reads no more than those limits allow.
  virtual Task<core::Result<std::string>> upload_digest(container::Storage storage) = 0;
};

}  // namespace ports
