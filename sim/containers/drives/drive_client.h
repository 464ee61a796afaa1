#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "containers/ports/drive_mounts.h"
#include "sim/containers/host_files.h"
#include "sim/containers/machine.h"
#include "sim/containers/storage_fence.h"

namespace sim {

/// One machine's client of the network storage behind its replicated drives. It has a write-back
/// cache and can hang, and a container that writes through a hung mount survives its kill. It
/// outlives the daemon.
class SimDriveClient final : public ports::DriveMounts, public ports::StorageFence {
 public:
  /// `storage` may be null: this machine cannot fence, and is never fenced.
  SimDriveClient(SimWorld& world, core::NodeId node, SimMachine& machine, SimHostFiles& files,
                 SimStorageFence* storage);

  /// One container's use of one path. Unless its mount is read-only, it writes while it runs.
  struct Use {
    std::size_t span = 0;  // In SimMachine::spans().
    std::string drive;
    std::string path;    // Absolute.
    std::string client;  // Of the mount that the container was started with.
    std::optional<core::Time> last_landed = std::nullopt;
    /// When the storage began to reject the client.
    std::optional<core::Time> cut_off = std::nullopt;
    bool is_dirty = true;
  };
  /// As of now.
  const std::vector<Use>& writes();
  /// The read-only mounts, which write nothing but are cut off like the others.
  const std::vector<Use>& reads();

  /// Makes the daemon responsible for mounting the drive. Call it before the first start.
  void manage(const std::string& drive) { mounts_[drive].is_managed = true; }
  void set_hung(const std::string& drive, bool is_hung);
  /// The managed mount disappears, but its client can still write its cache back.
  void lose_mount(const std::string& drive);
  void power_off();

  core::Time flush_takes = std::chrono::milliseconds(5);
  bool flush_fails = false;
  bool has_lossy_mounts = false;
  bool keeps_records = true;  // False: as after an upgrade from a release without them.

  container::DriveStatuses statuses() const override;
  ports::Task<core::Result<void>> flush(std::string drive, std::vector<std::string> paths) override;
  ports::Task<core::Result<void>> mount(std::string drive) override;
  ports::Task<core::Result<void>> unmount(std::string drive) override;
  bool is_lossy(const std::string& /*drive*/) const override { return has_lossy_mounts; }

  bool covers(const std::string& drive) const override;
  ports::Task<core::Result<void>> shut_out(std::string drive, ports::SilentNode node) override;

 private:
  struct Mount {
    bool is_managed = false;
    bool is_hung = false;
    std::string client;
    std::string root;
    std::optional<core::Time> probed;
  };

  container::DriveState state_of(const std::string& drive) const;
  std::optional<core::Time> fenced_at(const std::string& drive, const std::string& client) const;
  /// Lets the cache act up to now. Call it before anything changes that affects the cache.
  void advance();
  void record_new_uses();

  SimWorld& world_;
  const core::NodeId node_;
  SimMachine& machine_;
  SimHostFiles& files_;
  SimStorageFence* storage_;
  mutable std::map<std::string, Mount> mounts_;  // statuses() stands for the probes.
  std::vector<Use> writes_;
  std::vector<Use> reads_;
  std::size_t known_spans_ = 0;
  core::Time advanced_{};
  std::uint64_t last_nonce_ = 0;
};

}  // namespace sim
