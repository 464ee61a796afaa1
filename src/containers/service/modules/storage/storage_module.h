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
  StorageModule(ModuleContext context, std::unique_ptr<ports::CephHost> host);

  ports::Task<void> run() override { return keeper_.run(); }
  /// Starts a report if the last one is old, but does not wait for it: Ceph may hang.
  ports::Task<void> refresh_samples() override;
  std::vector<Sample> samples() const override;

  /// Asks Ceph from this node, or from another if this one has no keys. Concurrent callers share
  /// one request.
  ports::Task<core::Result<container::CephReport>> report();

  /// By node name.
  using Progress = std::map<std::string, core::Result<StorageProgress>>;
  ports::Task<Progress> progress();

  /// Inspects the nodes of `disks`.
  ports::Task<core::Result<container::HostSurveys>> survey(std::vector<container::NewDisk> disks);

  const ModuleContext& context() const { return context_; }

 private:
  ports::Task<core::Result<std::string>> serve(std::string body);
  ports::Task<core::Result<container::CephReport>> ask_ceph();
  ports::Task<void> update_report();
  ports::Task<core::Result<container::HostSurvey>> survey_node(core::NodeId node,
                                                               container::SurveyRequest request);

  const ModuleContext context_;
  const std::unique_ptr<ports::CephHost> host_;
  StorageKeeper keeper_{context_, *host_};
  container::CephAnswer report_;
  core::Time reported_at_{};
  bool is_reporting_ = false;
  ports::Signal reported_{context_.logic};
};

}  // namespace drivers
