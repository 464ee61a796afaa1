#include "streams/node/repository/copy_salvage.h"

#include <algorithm>

#include "base/core/encoding/crc32c.h"
#include "streams/model/loss/object_damage.h"

namespace drivers {
namespace {

/// Empty if the repository has no copy.
ports::Task<core::Result<core::Bytes>> read_unverified_copy(BackupRepository& repository,
                                                            const RestorableBackup& backup,
                                                            stream::ManifestObject object) {
  const stream::BackupSummary& summary = backup.manifest.summary;
  std::string name = stream::salvaged_name(summary.id, object.id);
  if (object.state == stream::CopyState::intact) {
    const auto copies = backup.copies.find(stream::copy_key(summary.cluster, object));
    if (copies == backup.copies.end()) co_return core::Bytes();
    name = copies->second.front().name;
  }
  auto bytes = co_await repository.store().get_range(std::move(name), 0, object.size);
  if (!bytes && bytes.error().code == core::Errc::not_found) co_return core::Bytes();
  co_return bytes;
}

}  // namespace

ports::Task<core::Result<void>> mark_damaged_copies(BackupRepository& repository,
                                                    RestorableBackup& backup) {
  const stream::BackupSummary& summary = backup.manifest.summary;
  auto extents = stream::live_extents(backup.view);
  stream::BackupManifest found;
  for (const stream::ManifestObject& object : backup.manifest.objects) {
    if (object.state == stream::CopyState::missing) continue;
    const auto read = co_await repository.read_object(summary, object, backup.copies);
    if (read) continue;
    if (read.error().code != core::Errc::corrupt) co_return std::unexpected(read.error());
    CO_TRY(const core::Bytes bytes, co_await read_unverified_copy(repository, backup, object));
    const stream::DataObject source{summary.cluster, object.life, object.id};
    CO_TRY(const auto damage, stream::find_damage(source, bytes, extents[object.id]));
    std::ranges::copy(damage.losses, std::back_inserter(found.losses));
    backup.damaged_copies[object.id] = core::crc32c(bytes.view());
  }
  found.summary.is_partial = !found.losses.empty();
  std::ranges::copy(stream::missing_records(backup.view, found),
                    std::back_inserter(backup.missing));
  co_return stream::mark_backup_losses(backup.view, found);
}

ports::Task<core::Result<core::Bytes>> read_damaged_copy(BackupRepository& repository,
                                                         const RestorableBackup& backup,
                                                         stream::ManifestObject object) {
  CO_TRY(const core::Bytes bytes, co_await read_unverified_copy(repository, backup, object));
  if (core::crc32c(bytes.view()) == backup.damaged_copies.at(object.id)) co_return bytes;
  co_return core::fail(core::Errc::unavailable,
                       stream::copy_key(backup.manifest.summary.cluster, object) +
                           " has changed during the restore; run the restore again");
}

}  // namespace drivers
