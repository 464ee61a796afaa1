#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "streams/model/repository/backup_choice.h"
#include "streams/model/repository/repository_names.h"
#include "streams/model/state/view.h"
#include "streams/ports/object_store.h"

namespace drivers {

/// Reads and writes the objects of a backup repository (docs/internals/formats/backup.md). A read
/// fails with `corrupt`, naming the object, if the content is invalid. Other errors are the
/// store's.
class BackupRepository {
 public:
  using Copies = std::map<std::string, std::vector<stream::ObjectCopy>>;  // By stream::copy_key.
  using ManifestVisitor = std::function<void(const stream::BackupManifest&)>;

  explicit BackupRepository(ports::ObjectStore& store) : store_(store) {}

  ports::ObjectStore& store() { return store_; }

  /// invalid: the store is not a repository.
  ports::Task<core::Result<void>> check();

  /// Changes nothing. invalid: a stream cluster keeps its own data in the store.
  ports::Task<core::Result<void>> check_is_separate();

  /// Makes the store a repository unless it is one.
  ports::Task<core::Result<void>> create();

  /// Passes each readable manifest to `visit`, if that is set. A backup that is pending or complete
  /// during the whole call is never missed, even if it completes meanwhile.
  ports::Task<core::Result<stream::BackupCatalog>> read_catalog(ManifestVisitor visit);

  /// not_found: the backup does not exist or was abandoned.
  ports::Task<core::Result<stream::BackupManifest>> read_manifest(std::string prefix,
                                                                  std::string id);

  /// Also checks that `manifest` lists exactly the data objects of the snapshot.
  ports::Task<core::Result<stream::View>> read_view(const stream::BackupManifest& manifest);

  /// The IDs that follow `prefix`, in ascending order.
  ports::Task<core::Result<std::vector<std::string>>> list_ids(std::string prefix);

  ports::Task<core::Result<Copies>> list_copies(std::string prefix);

  /// Reads a copy and verifies all its checksums; of a salvaged copy, only that of the manifest.
  ports::Task<core::Result<core::Bytes>> read_copy(core::ClusterIdentity cluster,
                                                   stream::ManifestObject object, std::string name);

  /// Reads and verifies the first usable copy of an object of `backup`, which may be its salvaged
  /// copy. corrupt: there is none.
  ports::Task<core::Result<core::Bytes>> read_object(const stream::BackupSummary& backup,
                                                     stream::ManifestObject object,
                                                     const Copies& copies);

  /// Makes sure that a pending backup never completes, unless it has already.
  ports::Task<core::Result<void>> abandon(std::string id);

  /// The names of the copies that each running or killed prune may delete, by the notice's name.
  ports::Task<core::Result<std::map<std::string, std::vector<std::string>>>> read_prune_notices();

  /// Succeeds also if the object exists with the same content. conflict: it has another content.
  ports::Task<core::Result<void>> write(std::string name, std::string content);

 private:
  ports::Task<core::Result<core::Bytes>> read(std::string name);

  ports::ObjectStore& store_;
};

}  // namespace drivers
