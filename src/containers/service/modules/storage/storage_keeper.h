#pragma once

#include <optional>
#include <string>

#include "containers/model/storage/ceph_steps.h"
#include "containers/ports/ceph_host.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// Carries out this node's part of plan_ceph(). It does nothing while the cluster has no storage or
/// the node has no quorum, and Ceph does not depend on it.
class StorageKeeper {
 public:
  StorageKeeper(const ModuleContext& context, ports::CephHost& host)
      : context_(context), host_(host) {}

  ports::Task<void> run();

  /// Why the node cannot do its part, or why its latest step failed. Otherwise empty.
  const std::string& problem() const { return problem_; }

 private:
  /// Returns how long to wait for the next pass.
  ports::Task<core::Time> pass(container::StatePtr view);
  ports::Task<core::Result<void>> carry_out(container::StatePtr view, container::CephStep step);
  ports::Task<core::Result<void>> check_device(container::CephDisk disk);
  ports::Task<core::Result<std::string>> fetch_keyring(container::StatePtr view);
  ports::Task<core::Result<void>> record(container::CephStep step);
  ports::Task<core::Result<void>> inspect_machine(std::string self);
  ports::Task<void> cancellation(container::CephStep step);
  ports::Task<void> row_changed(core::Index version);
  void set_problem(std::string problem);

  const ModuleContext& context_;
  ports::CephHost& host_;
  container::CephMachine machine_;
  bool was_drive_open_ = false;
  std::string problem_;
  std::optional<container::Words> unconfirmed_warnings_;  // Of the previous pass.
};

}  // namespace drivers
