#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "streams/engine/log/log_archive.h"
#include "streams/node/archive/archive_watch.h"
#include "streams/node/archive/length_recorder.h"

namespace drivers {

struct ArchiveOptions {
  /// Changes that nobody waits for are archived after this long.
  core::Time interval = std::chrono::seconds(1);
  /// An otherwise idle node looks for a newer generation this often.
  core::Time generation_interval = std::chrono::seconds(30);
  /// Heartbeats and other idle entries are archived when this many have accumulated.
  std::size_t idle_entries = 4'096;
  /// A snapshot is archived after this many segments or entries, which a recovery has to read.
  std::uint64_t snapshot_segments = 500;
  std::uint64_t snapshot_entries = 100'000;
  /// The size of the object that is deleted to make room in a full store; 0 for none.
  std::size_t reserve_bytes = 256u << 10;
  /// The lease holder looks for lost archive objects this often.
  core::Time watch_interval = std::chrono::minutes(1);
  /// Outdated length markers are deleted together, this often.
  core::Time cleanup_interval{0};
};

/// The background work for the log archive. Every node reports in the log what it has archived. The
/// lease holder archives pending changes and snapshots, and deletes obsolete archive objects.
/// It repairs a damaged archive with a new snapshot, and stores the lengths of the WALs.
class ArchiveKeeper {
 public:
  struct Ports {
    LogArchive& archive;
    Proposer& proposer;
    ports::ObjectStore& store;
    ports::Timers& timers;
    std::function<bool()> is_holder;
  };

  ArchiveKeeper(Ports with, core::Life life, const ArchiveOptions& options)
      : ports_(std::move(with)),
        life_(life),
        options_(options),
        watch_(ports_.store, options.watch_interval),
        lengths_(ports_.store, options.cleanup_interval) {}

  /// Runs until it is cancelled.
  ports::Task<void> run();

 private:
  ports::Task<core::Result<void>> archive_pending();
  ports::Task<core::Result<void>> renew_snapshot();
  ports::Task<core::Result<void>> prune();
  ports::Task<void> report();
  ports::Task<void> find_damage();
  ports::Task<void> watch_generation();
  ports::Task<void> keep_reserve();

  Ports ports_;
  const core::Life life_;
  const ArchiveOptions options_;
  ArchiveWatch watch_;
  LengthRecorder lengths_;
  core::Index pruned_for_{};  // The snapshot whose predecessors were deleted.
  core::Time next_reserve_check_{0};
  std::optional<core::Time> generation_checked_at_;
  std::uint64_t checks_ = 0;  // LogArchive::generation_checks() at the last look.
};

}  // namespace drivers
