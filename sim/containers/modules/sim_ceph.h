#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ports/timers.h"
#include "containers/ports/ceph_host.h"

namespace sim {

/// One machine's Ceph files and devices. They survive its daemon and a power cut.
struct SimCephMachine {
  container::CephSetup setup;
  std::map<std::string, container::DeviceFacts> devices;
  std::map<std::string, int> formats;  // How often each device was formatted.
  bool has_power = true;
  bool is_drive_open = false;
};

/// A Ceph cluster with one placement group. An OSD gets a current copy kRebuildTime after it is
/// chosen or has come back. The cluster notes every step that endangers data.
class SimCeph {
 public:
  static constexpr core::Time kRebuildTime = std::chrono::seconds(20);

  explicit SimCeph(ports::Timers& timers) : timers_(timers) {}

  /// Fails without a majority of the monitors.
  core::Result<container::CephReport> report();

  /// Applies one of the two halves of a step. A crash can fall between them.
  core::Result<void> apply(const std::string& node, const container::CephStep& step, bool is_last);

  /// The device's OSD stops, and the device becomes a blank one.
  void exchange_disk(const std::string& node, const std::string& device);

  /// Two devices without stable names swap their names. Their OSDs stop until they are linked
  /// again.
  void swap_names(const std::string& node, const std::string& first, const std::string& second);

  container::HostInventory inventory(const std::string& node, const std::string& requested) const;

  std::map<std::string, SimCephMachine> machines;  // By node name.
  std::vector<container::CephRestart> restarts;
  std::uint64_t used_bytes = 0;  // Of each OSD with a copy.
  core::Time manager_ready_at{};
  std::set<std::string> corrupt_hosts;  // Their copies are inconsistent until a repair.
  bool can_repair = true;
  std::vector<container::CephCheck> checks;
  container::Texts settings;
  std::string awaited_client;  // No metadata server is active until this client is evicted.
  core::Time format_time{0};
  std::string breach;  // Empty: no step has endangered data.

 private:
  struct Osd {
    std::uint32_t id = 0;
    std::string node;
    std::string uuid;
    std::string device;
    bool is_running = false;
    bool has_weight = true;
    std::optional<core::Time> current_at = {};  // None: it has no copy and gets none.
  };

  bool is_up(const Osd& osd) const;
  bool is_current(const Osd& osd) const;
  void place_copies();
  void check_copies_remain(const std::string& action);
  void add_disk(const std::string& node, const container::CephDisk& disk, bool is_last);
  void restart(const container::CephStep& step, bool is_last);

  ports::Timers& timers_;
  std::set<std::string> monitors_;
  std::map<std::string, Osd> osds_;  // By UUID.
  bool has_file_system_ = false;
};

class SimCephHost final : public ports::CephHost {
 public:
  SimCephHost(ports::Timers& timers, SimCeph& ceph, std::string node)
      : timers_(timers), ceph_(ceph), node_(std::move(node)) {}

  ports::Task<core::Result<container::CephSetup>> setup() override;
  ports::Task<core::Result<container::HostSurvey>> survey(
      container::SurveyRequest request) override;
  ports::Task<core::Result<container::CephReport>> report(container::ReportScope scope) override;
  ports::Task<core::Result<container::HostInventory>> inventory(
      container::InventoryRequest request) override;
  ports::Task<core::Result<void>> run(container::CephStep step) override;
  ports::Task<core::Result<std::string>> admin_keyring() override;
  ports::Task<core::Result<container::BucketKeys>> create_bucket(std::string name) override;
  ports::Task<core::Result<std::string>> create_pool(std::string name) override;

 private:
  ports::Timers& timers_;
  SimCeph& ceph_;
  const std::string node_;
};

}  // namespace sim
