#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/model/storage/ceph_changes.h"
#include "containers/service/modules/storage/storage_keeper.h"
#include "containers/service/modules/storage/storage_messages.h"

namespace drivers {

/// The storage on the nodes' own disks: its keeper, its requests between nodes, and its metrics.
class StorageModule final : public Module {
 public:
  /// `is_stalled` returns whether this node's mount of the storage hangs.
  StorageModule(ModuleContext context, std::unique_ptr<ports::CephHost> host,
                std::function<bool()> is_stalled);

  ports::Task<void> run() override;
  /// Starts a report if the last one is old, but does not wait for it: Ceph may hang.
  ports::Task<void> refresh_samples() override;
  std::vector<Sample> samples() const override;

  /// Asks Ceph from this node, or from another if this one has no keys. Concurrent callers share
  /// one request.
  ports::Task<core::Result<container::CephReport>> report();

  /// By node name.
  using Progress = std::map<std::string, core::Result<StorageProgress>>;
  ports::Task<Progress> progress();

  /// By node name, of the nodes that respond.
  using Inventories = std::map<std::string, container::HostInventory>;
  ports::Task<Inventories> inventories();

  /// Inspects the nodes of `disks`, and those of the `others` that respond.
  ports::Task<core::Result<container::HostSurveys>> survey(std::vector<container::NewDisk> disks,
                                                           container::Words others);

  const ModuleContext& context() const { return context_; }

 private:
  ports::Task<core::Result<void>> check_keys();
  ports::Task<core::Result<StorageProgress>> on_progress(StorageProgressRequest request);
  ports::Task<core::Result<container::CephReport>> local_report(bool is_short);
  ports::Task<core::Result<std::string>> on_keyring(KeyringRequest request);
  ports::Task<core::Result<container::BucketKeys>> on_bucket(BucketRequest request);
  ports::Task<core::Result<std::string>> on_pool(PoolRequest request);
  ports::Task<core::Result<bool>> on_protect(ProtectDriveRequest request);
  ports::Task<core::Result<container::CephReport>> ask_ceph();
  ports::Task<core::Result<container::CephChange>> wipe(DiskWipeRequest call);
  ports::Task<void> update_report();
  ports::Task<core::Result<container::HostSurvey>> survey_node(core::NodeId node,
                                                               container::SurveyRequest request);

  const ModuleContext context_;
  const std::unique_ptr<ports::CephHost> host_;
  const std::function<bool()> is_stalled_;
  StorageKeeper keeper_{context_, *host_};
  container::CephAnswer report_;
  core::Time reported_at_{};
  bool is_reporting_ = false;
  ports::Signal reported_{context_.logic};
};

}  // namespace drivers
