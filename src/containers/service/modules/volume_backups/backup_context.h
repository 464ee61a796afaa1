#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/core/encoding/duration.h"
#include "base/ports/concurrency.h"
#include "containers/ports/backup_repository.h"
#include "containers/ports/cephfs_volumes.h"
#include "containers/ports/exec_runner.h"
#include "containers/ports/fence_guard.h"
#include "containers/service/modules/volume_jobs/job_context.h"

namespace drivers {

/// BackupContext::send() sets each request's `applied`. Only ApplyQuota uses the reply's number.
struct BackupCallLayout {
  std::uint8_t number = 0;
  core::Index applied{};  // The sender's view. The receiver's must be at least as new.
  core::Index job{};
  std::uint32_t attempt = 0;
  std::vector<container::Run> runs = {};
  container::DriveSnapshot snapshot = {};
  container::Storage storage = {};
  std::optional<std::uint64_t> quota_bytes = std::nullopt;
};

/// Opens the repository.
struct CheckRepository {
  core::Index applied{};
  using Reply = std::uint64_t;
  static constexpr NodeCall<BackupCallLayout> kCall{NodeRequest::volume_backups, 0};
};

template <std::uint8_t kNumber>
struct WriterRequest {
  core::Index applied{};
  core::Index job{};
  std::uint32_t attempt = 0;
  std::vector<container::Run> runs = {};
  container::DriveSnapshot snapshot = {};  // Without a name: none was made.
  using Reply = std::uint64_t;
  static constexpr NodeCall<BackupCallLayout> kCall{NodeRequest::volume_backups, kNumber};
};

using FlushWriters = WriterRequest<1>;   // Flushes the volumes of `job`.
using FreezeWriters = WriterRequest<2>;  // Freezes the containers of `runs`, and then flushes.
using ThawWriters = WriterRequest<3>;    // Fails unless they stayed frozen until it saw `snapshot`.

/// As CephfsVolumes::apply_quota().
struct ApplyQuota {
  core::Index applied{};
  container::Storage storage = {};
  std::optional<std::uint64_t> quota_bytes = std::nullopt;
  using Reply = std::uint64_t;
  static constexpr NodeCall<BackupCallLayout> kCall{NodeRequest::volume_backups, 4};
};

/// How long a node may take for one call to the repository or to a drive, if a client waits for it.
inline constexpr core::Time kBackupCallTimeout = std::chrono::seconds(25);

/// The node as the parts of VolumeBackupsModule use it, on the logic thread.
struct BackupContext {
  JobContext& jobs;
  ports::BackupRepository& repository;
  ports::CephfsVolumes& cephfs;
  ports::ExecRunner& exec;
  ports::FenceGuard* guard;  // Null: no container writes to a replicated drive here.

  container::StatePtr view() const { return jobs.service.view(); }

  /// The cluster's repository with its decrypted secrets.
  core::Result<ports::RepositoryAccess> access() const;

  /// Sends a call once. The error names the node.
  template <class Request>
  ports::Task<core::Result<std::uint64_t>> send(core::NodeId node, Request request,
                                                core::Time timeout) const {
    request.applied = view()->applied;
    return send(node, encode_request(std::move(request)), timeout);
  }
  ports::Task<core::Result<std::uint64_t>> send(core::NodeId node, NodeMessage request,
                                                core::Time timeout) const;

  /// Cancels the task after the timeout, and then returns an error about `activity`.
  template <class T>
  ports::Task<core::Result<T>> within(core::Time timeout, std::string activity,
                                      ports::Task<core::Result<T>> task) const {
    auto ended = co_await ports::first_of(std::move(task),
                                          jobs.timers.sleep_until(jobs.timers.now() + timeout));
    if (ended.index() == 0) co_return std::get<0>(std::move(ended));
    co_return core::fail(
        core::Errc::conflict,
        activity + " took more than " + core::rounded_duration_text(core::ms_of(timeout)));
  }
};

/// The text of one of the cluster's secrets. conflict: it does not exist.
core::Result<std::string> read_backup_secret(const JobContext& context, const char* name);

}  // namespace drivers
