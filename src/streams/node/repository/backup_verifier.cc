#include "streams/node/repository/backup_verifier.h"

#include <algorithm>
#include <set>
#include <utility>

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

class BackupVerifier {
 public:
  BackupVerifier(BackupRepository& repository, ObjectTransfer& transfer)
      : repository_(repository), transfer_(transfer) {}

  Task<core::Result<BackupVerification>> run(std::vector<std::string> ids, bool must_exist) {
    std::vector<std::string> readable;
    for (const std::string& id : ids) {
      const auto checked = co_await check_metadata(id);
      if (checked) {
        readable.push_back(id);
      } else if (checked.error().code == Errc::corrupt) {
        result_.damaged.push_back(id);
      } else if (must_exist || checked.error().code != Errc::not_found) {
        co_return std::unexpected(checked.error());
      }
    }
    CO_TRY_VOID(co_await check_objects());
    for (const std::string& id : readable) CO_TRY_VOID(co_await classify(id));
    std::ranges::sort(result_.damaged);
    co_return result_;
  }

 private:
  struct Needed {
    core::ClusterIdentity cluster;
    stream::ManifestObject object;
    std::string key;
  };

  static std::string key_of(const stream::BackupSummary& backup,
                            const stream::ManifestObject& object) {
    return object.state == stream::CopyState::intact ? stream::copy_key(backup.cluster, object)
                                                     : stream::salvaged_name(backup.id, object.id);
  }

  Task<core::Result<void>> check_metadata(std::string id) {
    const auto manifest = co_await repository_.read_manifest(manifests_, id);
    if (!manifest) co_return note_failure(manifests_ + id, manifest.error());
    const core::ClusterIdentity cluster = manifest->summary.cluster;
    for (const stream::ManifestObject& object : manifest->objects) {
      const std::string key = key_of(manifest->summary, object);
      if (object.state == stream::CopyState::missing || !keys_.insert(key).second) continue;
      needed_.push_back({cluster, object, key});
    }
    if (manifest->summary.is_partial) partial_.insert(id);
    const auto view = co_await repository_.read_view(*manifest);
    if (!view) co_return note_failure(stream::kBackupSnapshotPrefix + id, view.error());
    co_return core::Result<void>();
  }

  std::unexpected<core::Error> note_failure(const std::string& object, const core::Error& error) {
    if (error.code == Errc::corrupt) result_.problems.push_back({object, error.context});
    return std::unexpected(error);
  }

  Task<core::Result<void>> check_objects() {
    const std::string prefix = stream::kCopyPrefix;
    CO_TRY(copies_, co_await repository_.list_copies(prefix));
    std::vector<std::uint64_t> sizes;
    for (const Needed& needed : needed_) {
      sizes.push_back(needed.object.size);
      result_.bytes += needed.object.size;
    }
    result_.objects = needed_.size();
    const ObjectTransfer::Job job = [this](std::size_t i) { return check_copies(needed_[i]); };
    co_return co_await transfer_.run(std::move(sizes), job);
  }

  Task<core::Result<void>> check_copies(Needed needed) {
    const std::string& key = needed.key;
    bool is_stored = false;
    bool is_intact = false;
    std::vector<stream::ObjectCopy> stored = copies_[key];
    if (needed.object.state == stream::CopyState::salvaged) stored.push_back({key, key});
    for (const stream::ObjectCopy& copy : stored) {
      co_await transfer_.pace(needed.object.size);
      const auto bytes = co_await repository_.read_copy(needed.cluster, needed.object, copy.name);
      if (!bytes && bytes.error().code == Errc::not_found) continue;
      if (!bytes && bytes.error().code != Errc::corrupt) co_return std::unexpected(bytes.error());
      if (!bytes) result_.problems.push_back({copy.name, bytes.error().context});
      is_stored = true;
      is_intact = is_intact || bytes.has_value();
    }
    if (!is_stored) result_.problems.push_back({key, key + " is missing"});
    if (!is_intact) lost_.insert(key);
    co_return core::Result<void>();
  }

  /// Reads the manifest again, so that memory does not grow with the number of backups.
  Task<core::Result<void>> classify(std::string id) {
    bool is_intact = true;
    if (!lost_.empty()) {
      const auto manifest = co_await repository_.read_manifest(manifests_, id);
      if (!manifest && manifest.error().code == Errc::not_found) {
        co_return core::fail(Errc::unavailable,
                             "backup " + id + " was pruned during the check; verify again");
      }
      if (!manifest) co_return std::unexpected(manifest.error());
      for (const stream::ManifestObject& object : manifest->objects) {
        if (lost_.contains(key_of(manifest->summary, object))) is_intact = false;
      }
    }
    auto& restorable = partial_.contains(id) ? result_.partial : result_.intact;
    (is_intact ? restorable : result_.damaged).push_back(id);
    co_return core::Result<void>();
  }

  BackupRepository& repository_;
  ObjectTransfer& transfer_;
  const std::string manifests_ = stream::kManifestPrefix;
  std::set<std::string> keys_;
  std::set<std::string> partial_;
  std::vector<Needed> needed_;
  BackupRepository::Copies copies_;
  std::set<std::string> lost_;  // Keys without an intact copy.
  BackupVerification result_;
};

}  // namespace

Task<core::Result<BackupVerification>> verify_backups(BackupRepository& repository,
                                                      ObjectTransfer& transfer, std::string id) {
  std::vector<std::string> ids(1, id);
  if (id.empty()) {
    const std::string prefix = stream::kManifestPrefix;
    CO_TRY(ids, co_await repository.list_ids(prefix));
  }
  BackupVerifier verifier(repository, transfer);
  co_return co_await verifier.run(std::move(ids), !id.empty());
}

}  // namespace drivers
