#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "streams/engine/local_node.h"
#include "streams/engine/repair/object_repairer.h"
#include "streams/model/backup/backup_cut.h"
#include "streams/protocol/admin/backups.h"

namespace drivers {

/// A backup that gets no request for this long is ended, which releases its objects.
inline constexpr std::chrono::milliseconds kBackupRenewal = std::chrono::seconds(30);
/// A cut that takes longer fails. It is enough to upload a full backlog of 4 GiB at 10 MB/s.
inline constexpr core::Time kBackupCutTimeout = std::chrono::minutes(10);
/// These two bound the memory for object bytes that are being read.
inline constexpr std::uint64_t kMaxBackupReadBytes = std::uint64_t{8} << 20;
inline constexpr std::size_t kMaxBackupReads = 8;

/// Runs the backups that clients pull through this node (docs/internals/backup.md). Each call that
/// names a backup renews it. Lives on the logic thread.
///
/// The error `fenced` means that the attempt has failed and that the client may begin a new one.
/// After `unavailable` the client may repeat the call. `conflict` needs another action first,
/// or means that a new attempt would do harm.
class BackupCoordinator {
 public:
  /// `local` belongs to an engine that has started.
  explicit BackupCoordinator(const LocalNode& local);
  BackupCoordinator(const BackupCoordinator&) = delete;
  BackupCoordinator& operator=(const BackupCoordinator&) = delete;
  ~BackupCoordinator() = default;

  /// Until `stop`: encodes complete cuts, and ends backups that have failed or are not renewed.
  ports::Task<void> run();
  void stop();

  /// Starts a backup, after ending any backup of this node to the same location.
  ports::Task<core::Result<admin::BackupStatus>> begin(admin::BeginBackupRequest request);
  core::Result<admin::BackupStatus> renew(core::Index backup);
  core::Result<core::Bytes> snapshot_part(core::Index backup, std::uint64_t part);
  /// Reads directly from the object store, without the block cache. corrupt: the object is missing
  /// or too short.
  ports::Task<core::Result<core::Bytes>> read_object(core::Index backup, core::ObjectId object,
                                                     std::uint64_t position, std::uint64_t length);
  /// Records the backup as completed, or abandons it without `completed`. May be repeated.
  ports::Task<core::Result<void>> end(core::Index backup, admin::EndBackupRequest request);

  /// Returns the repairer for one request. `run` expires the uploads that the request leaves.
  ObjectRepairer& repairer();

  stream::ViewPtr view() const { return local_.view(); }
  core::WallMs now_ms() const { return local_.now().date_ms(); }

 private:
  /// A finished cut, as the client reads it.
  struct Image {
    admin::BackupContents contents;
    std::vector<core::Bytes> parts;
    core::Table<core::ObjectId, stream::ObjectRow> objects;
  };

  struct Session {
    std::optional<std::string> location;  // None: `begin` has not learned of this backup yet.
    core::WallMs began_ms = 0;
    admin::BeginBackupRequest request{};
    core::Time began{0};
    core::Time renewed{0};
    std::shared_ptr<stream::BackupCut> cut;  // Until there is an image or a failure.
    std::shared_ptr<const Image> image;
    std::string failure;
  };

  void on_entry(const Proposer::AppliedEntry& entry);
  void fail(Session& session, std::string reason);
  void expire_sessions();
  ports::Task<void> encode_cuts();
  ports::Task<std::shared_ptr<const Image>> encode(std::shared_ptr<stream::BackupCut> cut);
  std::vector<stream::Command> plan_endings() const;
  ports::Task<core::Result<void>> end_failed();
  ports::Task<core::Result<void>> check_format();
  ports::Task<core::Result<core::Index>> propose_begin(bool skips_unrecovered_wals);
  core::Result<Session*> use(core::Index backup);
  core::Result<std::shared_ptr<const Image>> image_of(core::Index backup);

  const LocalNode& local_;
  ObjectRepairer repairer_{local_};
  std::map<core::Index, Session> sessions_;
  std::size_t begins_ = 0;  // Proposals of BeginBackup in flight.
  std::size_t reads_ = 0;
  bool is_stopping_ = false;
  ports::Signal changed_;
  std::shared_ptr<void> alive_ = std::make_shared<int>();  // For the proposer's listener.
};

}  // namespace drivers
