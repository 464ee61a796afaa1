#pragma once

#include "containers/ports/images.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// Whether the file system is full. One that `was_full` needs twice the free space to recover, so
/// that the answer does not alternate.
bool is_full(const ports::DiskSpace& disk, bool was_full);

/// Tells the node whether one of Docker's disks, or that of the command log, is full.
class DiskWatch {
 public:
  DiskWatch(const ModuleContext& context, ports::LocalImages& images)
      : context_(context), images_(images) {}

  /// Measures the disks once. A disk that cannot be measured keeps its last state.
  ports::Task<void> check();

  /// A disk of Docker's that will soon be full.
  cluster::Problems problems() const;

 private:
  const ModuleContext& context_;
  ports::LocalImages& images_;
  bool is_docker_full_ = false;
  bool is_docker_low_ = false;
  bool is_log_full_ = false;
};

}  // namespace drivers
