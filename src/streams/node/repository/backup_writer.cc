#include "streams/node/repository/backup_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "base/core/check.h"
#include "base/core/encoding/crc32c.h"
#include "streams/model/loss/object_damage.h"
#include "streams/model/object/whole_object.h"
#include "streams/model/repository/restored_view.h"
#include "streams/model/state/snapshot.h"

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

/// Small enough that one response does not delay the node's appends.
constexpr std::uint64_t kBackupRangeBytes = 1u << 20;

stream::BackupManifest draft_manifest(const BackupInput& input, const stream::View& view,
                                      std::string_view snapshot) {
  stream::BackupManifest manifest{
      .summary = {.id = stream::make_backup_id(input.began_ms, input.random),
                  .cluster = view.nodes.cluster.identity,
                  .label = view.nodes.cluster.label,
                  .began_ms = input.began_ms,
                  .index = view.applied,
                  .streams = view.streams.size(),
                  .bytes = snapshot.size()},
      .snapshot_crc32c = core::crc32c(snapshot),
      .objects = stream::objects_to_back_up(view)};
  for (const stream::ManifestObject& object : manifest.objects) {
    manifest.summary.bytes += object.size;
  }
  return manifest;
}

/// Sets the checksums of the objects that have a usable copy, and returns the other objects. The
/// pending manifest must exist: a prune whose notice is not found here will find that manifest.
Task<core::Result<std::vector<stream::ManifestObject*>>> reuse_copies(
    BackupRepository& repository, stream::BackupManifest& manifest) {
  CO_TRY(const auto notices, co_await repository.read_prune_notices());
  std::set<std::string> condemned;
  for (const auto& notice : notices) condemned.insert(notice.second.begin(), notice.second.end());
  const core::ClusterIdentity cluster = manifest.summary.cluster;
  CO_TRY(auto copies, co_await repository.list_copies(stream::copy_prefix(cluster)));
  std::vector<stream::ManifestObject*> missing;
  for (stream::ManifestObject& object : manifest.objects) {
    const auto& stored = copies[stream::copy_key(cluster, object)];
    const auto usable = std::ranges::find_if(stored, [&](const stream::ObjectCopy& copy) {
      return copy.size == object.size && !condemned.contains(copy.name);
    });
    if (usable == stored.end()) {
      missing.push_back(&object);
    } else {
      object.crc32c = usable->crc32c;
    }
  }
  co_return missing;
}

/// Passes the buffer of a finished object on to the next one, which saves a page fault per page.
class SpareObjectBuffer {
 public:
  std::shared_ptr<std::string> take(std::uint64_t size) {
    std::shared_ptr<std::string> buffer = std::move(spare_);
    const bool fits = buffer.use_count() == 1 && buffer->capacity() >= size &&
                      buffer->capacity() <= size + size / 2;
    if (!fits) buffer = std::make_shared<std::string>();
    buffer->clear();
    if (!fits) buffer->reserve(size + size / 4);
    return buffer;
  }

  void give_back(std::shared_ptr<std::string> buffer) { spare_ = std::move(buffer); }

 private:
  std::shared_ptr<std::string> spare_;
};

/// Abandons the pending backups of the same cluster that began earlier, whether they were killed or
/// still run.
Task<core::Result<void>> supersede_backups(BackupRepository& repository,
                                           stream::BackupSummary own) {
  const std::string pending = stream::kPendingPrefix;
  const std::string manifests = stream::kManifestPrefix;
  CO_TRY(const auto ids, co_await repository.list_ids(pending));
  CO_TRY(const auto ended, co_await repository.list_ids(manifests));
  for (const std::string& id : ids) {
    if (id == own.id || std::ranges::binary_search(ended, id)) continue;
    const auto other = co_await repository.read_manifest(pending, id);
    if (!other || other->summary.cluster != own.cluster || other->summary.index >= own.index)
      continue;
    CO_TRY_VOID(co_await repository.abandon(id));
  }
  co_return core::Result<void>();
}

class BackupWriter {
 public:
  BackupWriter(BackupRepository& repository, ObjectTransfer& transfer, BackupInput input)
      : repository_(repository), transfer_(transfer), input_(std::move(input)) {}

  Task<core::Result<WrittenBackup>> run() {
    std::string snapshot = stream::encode_string_list(input_.snapshot);
    CO_TRY(view_, stream::decode_snapshot(input_.snapshot));
    input_.snapshot.clear();
    const std::string cluster = core::text_of(view_.nodes.cluster.identity);
    if (!input_.only_cluster.empty() && cluster != input_.only_cluster) {
      co_return core::fail(
          Errc::conflict,
          "the node is of cluster " + cluster + " instead of " + input_.only_cluster,
          "correct --admin-endpoint; if the cluster was restored, restart the command");
    }
    manifest_ = draft_manifest(input_, view_, snapshot);
    // Readers use a binary search.
    CHECK(std::ranges::is_sorted(manifest_.objects, {}, &stream::ManifestObject::id));
    const std::string pending = stream::kPendingPrefix + id();
    CO_TRY_VOID(co_await repository_.write(pending, stream::encode_manifest(manifest_)));
    CO_TRY_VOID(co_await supersede_backups(repository_, manifest_.summary));
    CO_TRY_VOID(co_await copy_objects());
    CO_TRY_VOID(
        co_await repository_.write(stream::kBackupSnapshotPrefix + id(), std::move(snapshot)));

    manifest_.truncated = input_.truncated;
    manifest_.summary.is_partial = !manifest_.losses.empty() || !manifest_.truncated.empty();
    const auto completed = co_await repository_.write(stream::kManifestPrefix + id(),
                                                      stream::encode_manifest(manifest_));
    if (!completed && completed.error().code == Errc::conflict) co_return abandoned();
    CO_TRY_VOID(completed);
    (void)co_await repository_.store().remove(pending);  // A prune removes it otherwise.
    written_.summary = manifest_.summary;
    written_.missing = stream::missing_records(view_, manifest_);
    co_return written_;
  }

 private:
  const std::string& id() const { return manifest_.summary.id; }

  std::unexpected<core::Error> abandoned() const {
    return core::fail(
        Errc::conflict,
        fmt::format(
            "backup {} has stopped because a newer backup to the same location began, or because a "
            "prune deleted it; `clouduler admin backups --from URL` lists the backups",
            id()));
  }

  Task<core::Result<void>> copy_objects() {
    CO_TRY(const auto wanted, co_await reuse_copies(repository_, manifest_));
    written_.objects = manifest_.objects.size();
    written_.reused_objects = written_.objects - wanted.size();
    std::vector<std::uint64_t> sizes;
    sizes.reserve(wanted.size());
    for (const stream::ManifestObject* object : wanted) sizes.push_back(object->size);
    const ObjectTransfer::Job job = [&](std::size_t i) { return copy_object(*wanted[i]); };
    CO_TRY_VOID(co_await transfer_.run(std::move(sizes), job));
    // The manifest lists no object as stored that has no copy.
    const auto missing = static_cast<std::uint64_t>(std::ranges::count(
        manifest_.objects, stream::CopyState::missing, &stream::ManifestObject::state));
    CHECK(written_.reused_objects + written_.copied_objects + missing == written_.objects);
    co_return core::Result<void>();
  }

  Task<core::Result<void>> copy_object(stream::ManifestObject& object) {
    const core::Time reservation = transfer_.reserve(object.size);
    co_await transfer_.pace_range(reservation, 0);
    const auto taken = co_await repository_.store().head(stream::kManifestPrefix + id());
    if (taken) co_return abandoned();
    const std::shared_ptr<std::string> content = buffers_.take(object.size);
    CO_TRY(const std::string read_error, co_await download(object, reservation, *content));
    const core::Bytes bytes(content, *content);
    CO_TRY(object.state, assess(object, bytes, read_error));
    if (object.state != stream::CopyState::missing) CO_TRY_VOID(co_await store(object, bytes));
    buffers_.give_back(content);
    co_return core::Result<void>();
  }

  /// Fills lost ranges with zeros, which fail their checksums. Returns why a range is lost.
  Task<core::Result<std::string>> download(stream::ManifestObject object, core::Time reservation,
                                           std::string& content) {
    std::string read_error;
    for (std::uint64_t position = 0; position < object.size; position += kBackupRangeBytes) {
      const std::uint64_t length = std::min(kBackupRangeBytes, object.size - position);
      co_await transfer_.pace_range(reservation, position);
      auto range = co_await input_.read(object.id, position, length);
      if (range) {
        content += *range;
        continue;
      }
      if (range.error().code != Errc::corrupt) co_return range;
      read_error = range.error().context;
      content.append(length, '\0');
    }
    co_return read_error;
  }

  /// Adds the object's unreadable records to the manifest.
  core::Result<stream::CopyState> assess(const stream::ManifestObject& object,
                                         const core::Bytes& bytes, const std::string& read_error) {
    const stream::DataObject source{manifest_.summary.cluster, object.life, object.id};
    if (read_error.empty() && stream::check_whole_object(source, bytes))
      return stream::CopyState::intact;
    if (extents_.empty()) extents_ = stream::live_extents(view_);
    const std::vector<stream::StreamExtent>& live = extents_[object.id];
    TRY(const stream::ObjectDamage damage, stream::find_damage(source, bytes, live));
    bool has_records = damage.losses.size() < live.size();
    for (const stream::ExtentLoss& loss : damage.losses) {
      has_records = has_records || !std::ranges::all_of(loss.to, &stream::Extent::is_lost);
      manifest_.losses.push_back(loss);
    }
    if (!damage.losses.empty()) {
      written_.damaged.push_back(
          {name_of(source), read_error.empty() ? damage.reason : read_error});
    }
    return has_records ? stream::CopyState::salvaged : stream::CopyState::missing;
  }

  Task<core::Result<void>> store(stream::ManifestObject& object, core::Bytes bytes) {
    object.crc32c = core::crc32c(bytes.view());
    const std::string key = stream::copy_key(manifest_.summary.cluster, object);
    std::string name = object.state == stream::CopyState::intact
                           ? stream::copy_name(key, object.crc32c, input_.random)
                           : stream::salvaged_name(id(), object.id);
    std::vector<core::Bytes> parts(1, bytes);
    auto stored = co_await repository_.store().put_if_absent(std::move(name), std::move(parts));
    // Only this backup uses the name, so a conflict is a repeated request.
    if (!stored && stored.error().code != Errc::conflict) co_return stored;
    written_.copied_objects += 1;
    written_.copied_bytes += object.size;
    co_return core::Result<void>();
  }

  BackupRepository& repository_;
  ObjectTransfer& transfer_;
  BackupInput input_;
  stream::View view_;
  std::map<core::ObjectId, std::vector<stream::StreamExtent>> extents_;  // Filled on demand.
  stream::BackupManifest manifest_;
  SpareObjectBuffer buffers_;
  WrittenBackup written_;
};

}  // namespace

Task<core::Result<WrittenBackup>> write_backup(BackupRepository& repository,
                                               ObjectTransfer& transfer, BackupInput input) {
  BackupWriter writer(repository, transfer, std::move(input));
  co_return co_await writer.run();
}

}  // namespace drivers
