#include "streams/node/repository/repository.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/core/encoding/crc32c.h"
#include "streams/model/object/whole_object.h"
#include "streams/model/repository/restored_view.h"
#include "streams/model/state/snapshot.h"

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

/// Manifests and snapshots are read whole. A million streams need about a tenth of this.
constexpr std::uint64_t kMaxRepositoryMetadataBytes = std::uint64_t{2} << 30;

std::unexpected<core::Error> corrupt_in_repository(const std::string& name,
                                                   std::string_view reason) {
  return core::fail(Errc::corrupt, fmt::format("{} is corrupt: {}", name, reason));
}

bool lists_same_objects(const stream::BackupManifest& manifest, const stream::View& view) {
  const auto is_same = [](stream::ManifestObject listed, const stream::ManifestObject& needed) {
    listed.crc32c = 0;
    listed.state = stream::CopyState::intact;
    return listed == needed;
  };
  return view.nodes.cluster.identity == manifest.summary.cluster &&
         std::ranges::equal(manifest.objects, stream::objects_to_back_up(view), is_same);
}

}  // namespace

Task<core::Result<core::Bytes>> BackupRepository::read(std::string name) {
  CO_TRY(const ports::ObjectInfo info, co_await store_.head(name));
  if (info.size == 0) co_return core::Bytes();
  if (info.size > kMaxRepositoryMetadataBytes) {
    co_return corrupt_in_repository(name, fmt::format("it has {} bytes, and the limit is {}",
                                                      info.size, kMaxRepositoryMetadataBytes));
  }
  co_return co_await store_.get_range(std::move(name), 0, info.size);
}

Task<core::Result<void>> BackupRepository::write(std::string name, std::string content) {
  const core::Bytes bytes(std::move(content));
  std::vector<core::Bytes> parts(1, bytes);
  const auto written = co_await store_.put_if_absent(name, std::move(parts));
  if (written || written.error().code != Errc::conflict) co_return written;
  CO_TRY(const core::Bytes existing, co_await read(name));
  if (existing == bytes) co_return core::Result<void>();
  co_return written;
}

Task<core::Result<void>> BackupRepository::check() {
  const std::string name = stream::kRepositoryMarker;
  const auto marker = co_await read(name);
  if (!marker && marker.error().code == Errc::not_found) {
    co_return core::fail(
        Errc::invalid, fmt::format("not a backup repository: the object {} is missing. Specify the "
                                   "location that `clouduler admin backup --to` wrote to",
                                   name));
  }
  if (!marker) co_return std::unexpected(marker.error());
  if (marker->view() == stream::kRepositoryMarkerText) co_return core::Result<void>();
  co_return core::fail(Errc::invalid, fmt::format("unsupported backup repository: the object {} is "
                                                  "corrupt or was written by a newer release",
                                                  name));
}

Task<core::Result<void>> BackupRepository::check_is_separate() {
  // The markers of an object store, a data directory and a local WAL directory.
  const std::vector<std::string> signs = {"clusters/", "meta.db", "marker"};
  for (const std::string& sign : signs) {
    CO_TRY(const auto found, co_await store_.list(sign));
    if (found.empty() || (!sign.ends_with('/') && found.front().name != sign)) continue;
    co_return core::fail(
        Errc::invalid,
        fmt::format("a stream cluster keeps its own data here ({}), so one failure would destroy "
                    "both the data and the backup. Use a separate directory or bucket",
                    found.front().name));
  }
  co_return core::Result<void>();
}

Task<core::Result<void>> BackupRepository::create() {
  CO_TRY_VOID(co_await check_is_separate());
  const std::string name = stream::kRepositoryMarker;
  const std::string text(stream::kRepositoryMarkerText);
  const auto written = co_await write(name, text);
  if (!written && written.error().code != Errc::conflict) co_return written;
  co_return co_await check();
}

Task<core::Result<std::vector<std::string>>> BackupRepository::list_ids(std::string prefix) {
  CO_TRY(const auto objects, co_await store_.list(prefix));
  std::vector<std::string> ids;
  for (const ports::ObjectInfo& object : objects) {
    std::string id = object.name.substr(prefix.size());
    if (stream::is_backup_id(id)) ids.push_back(std::move(id));
  }
  co_return ids;
}

Task<core::Result<stream::BackupManifest>> BackupRepository::read_manifest(std::string prefix,
                                                                           std::string id) {
  const std::string name = prefix + id;
  const auto bytes = co_await read(name);
  if (!bytes && bytes.error().code != Errc::not_found) co_return std::unexpected(bytes.error());
  if (!bytes || bytes->view() == stream::kAbandonedBackupText) {
    co_return core::fail(Errc::not_found,
                         fmt::format("the repository has no complete backup {}; list the backups "
                                     "with `clouduler admin backups --from URL`",
                                     id));
  }
  auto manifest = stream::decode_manifest(bytes->view());
  if (!manifest) co_return corrupt_in_repository(name, manifest.error().context);
  if (manifest->summary.id != id) {
    co_return corrupt_in_repository(name, "it is the manifest of another backup");
  }
  co_return manifest;
}

Task<core::Result<stream::BackupCatalog>> BackupRepository::read_catalog(ManifestVisitor visit) {
  stream::BackupCatalog catalog;
  // A backup removes its pending manifest only after it has written the final one.
  const std::vector<std::string> prefixes = {stream::kPendingPrefix, stream::kManifestPrefix};
  for (const std::string& prefix : prefixes) {
    auto& summaries = prefix == stream::kPendingPrefix ? catalog.pending : catalog.backups;
    CO_TRY(const std::vector<std::string> ids, co_await list_ids(prefix));
    for (const std::string& id : ids) {
      const auto manifest = co_await read_manifest(prefix, id);
      if (manifest) {
        summaries.push_back(manifest->summary);
        if (visit) visit(*manifest);
      } else if (manifest.error().code == Errc::corrupt) {
        catalog.unreadable.push_back({prefix + id, manifest.error().context});
      } else if (manifest.error().code != Errc::not_found) {
        co_return std::unexpected(manifest.error());
      }
    }
  }
  std::ranges::sort(catalog.backups, [](const auto& left, const auto& right) {
    return std::tie(left.began_ms, left.index) > std::tie(right.began_ms, right.index);
  });
  co_return catalog;
}

Task<core::Result<stream::View>> BackupRepository::read_view(
    const stream::BackupManifest& manifest) {
  const std::string name = stream::kBackupSnapshotPrefix + manifest.summary.id;
  const auto bytes = co_await read(name);
  if (!bytes && bytes.error().code == Errc::not_found) {
    co_return core::fail(Errc::corrupt, name + " is missing");
  }
  if (!bytes) co_return std::unexpected(bytes.error());
  if (core::crc32c(bytes->view()) != manifest.snapshot_crc32c) {
    co_return corrupt_in_repository(name, "its checksum does not match the manifest");
  }
  auto view = stream::decode_string_list(bytes->view()).and_then(stream::decode_snapshot);
  if (!view) co_return corrupt_in_repository(name, view.error().context);
  if (!lists_same_objects(manifest, *view)) {
    co_return corrupt_in_repository(name, "it needs other data objects than the manifest lists");
  }
  co_return view;
}

Task<core::Result<BackupRepository::Copies>> BackupRepository::list_copies(std::string prefix) {
  CO_TRY(const auto objects, co_await store_.list(std::move(prefix)));
  Copies copies;
  for (const ports::ObjectInfo& object : objects) {
    const auto copy = stream::parse_copy(object.name, object.size);
    if (copy) copies[copy->key].push_back(*copy);
  }
  co_return copies;
}

Task<core::Result<core::Bytes>> BackupRepository::read_copy(core::ClusterIdentity cluster,
                                                            stream::ManifestObject object,
                                                            std::string name) {
  CO_TRY(core::Bytes bytes, co_await store_.get_range(name, 0, object.size + 1));
  if (bytes.size() != object.size) {
    co_return corrupt_in_repository(name, fmt::format("its size is not {} bytes", object.size));
  }
  const stream::DataObject source{cluster, object.life, object.id};
  if (object.state == stream::CopyState::intact) {
    const auto checked = stream::check_whole_object(source, bytes);
    if (!checked) co_return corrupt_in_repository(name, checked.error().context);
  }
  if (core::crc32c(bytes.view()) != object.crc32c) {
    co_return corrupt_in_repository(name, "its checksum does not match the manifest");
  }
  co_return bytes;
}

Task<core::Result<std::map<std::string, std::vector<std::string>>>>
BackupRepository::read_prune_notices() {
  const std::string prefix = stream::kPruneNoticePrefix;
  CO_TRY(const std::vector<std::string> ids, co_await list_ids(prefix));
  std::map<std::string, std::vector<std::string>> notices;
  for (const std::string& id : ids) {
    const std::string name = prefix + id;
    const auto bytes = co_await read(name);
    if (!bytes && bytes.error().code == Errc::not_found) continue;
    if (!bytes) co_return std::unexpected(bytes.error());
    auto names = stream::decode_string_list(bytes->view());
    if (!names) {
      co_return corrupt_in_repository(
          name, names.error().context + ". Make sure that no prune is running, and delete it");
    }
    notices.emplace(name, std::move(*names));
  }
  co_return notices;
}

Task<core::Result<core::Bytes>> BackupRepository::read_object(const stream::BackupSummary& backup,
                                                              stream::ManifestObject object,
                                                              const Copies& copies) {
  std::string key = stream::copy_key(backup.cluster, object);
  std::vector<std::string> names;
  if (object.state == stream::CopyState::salvaged) {
    key = stream::salvaged_name(backup.id, object.id);
    names.push_back(key);
  } else if (object.state == stream::CopyState::intact && copies.contains(key)) {
    for (const stream::ObjectCopy& copy : copies.at(key)) names.push_back(copy.name);
  }
  std::string reason = key + " is missing";
  for (const std::string& name : names) {
    auto bytes = co_await read_copy(backup.cluster, object, name);
    if (!bytes && bytes.error().code == Errc::not_found) continue;
    if (bytes || bytes.error().code != Errc::corrupt) co_return bytes;
    reason = bytes.error().context;
  }
  co_return core::fail(Errc::corrupt, std::move(reason));
}

Task<core::Result<void>> BackupRepository::abandon(std::string id) {
  const std::string text(stream::kAbandonedBackupText);
  auto written = co_await write(stream::kManifestPrefix + id, text);
  if (!written && written.error().code == Errc::conflict) co_return core::Result<void>();
  co_return written;
}

}  // namespace drivers
