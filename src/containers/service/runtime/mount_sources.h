#pragma once

#include <functional>
#include <string>
#include <vector>

#include "containers/model/state/state.h"
#include "containers/service/node_ports.h"
#include "containers/service/uploads/inline_uploads.h"

namespace drivers {

/// Prepares the files and directories of this machine that a container binds: paths on drives,
/// host paths, named volumes, and files that came with the compose file.
class MountSources {
 public:
  using Log = std::function<void(const std::string&)>;

  MountSources(const ContainerNodePorts& ports, core::ClusterIdentity cluster, Log log)
      : ports_(ports), cluster_(cluster), log_(std::move(log)) {}

  /// Returns the source of each mount of the run's service, in order. The run must be placed on
  /// this node in `view`, and so hold the claims of its mounts.
  ports::Task<core::Result<std::vector<std::string>>> prepare(container::StatePtr view,
                                                              container::Run run,
                                                              container::Words image_volumes);

  /// Describes the run's copy to a drive, once that has taken a few seconds. Otherwise empty.
  std::string progress(const container::Run& run) const;

  ReadUpload read_upload;
  std::function<bool(const container::Run&)> is_wanted;  // False cancels the run's copy.
  std::function<void()> on_progress;

 private:
  /// A new directory on a drive or in a volume, and the image whose files it gets.
  struct Seed {
    container::Run run;
    std::string image;
    container::Words image_volumes;
    container::Mount mount;
  };

  ports::Task<core::Result<std::string>> prepare_volume(container::StatePtr view, std::string stack,
                                                        container::Mount mount);
  ports::Task<core::Result<void>> provide_driver_volume(ports::VolumeConfig config,
                                                        container::VolumeSpec declared);
  ports::Task<core::Result<std::string>> prepare_subpath(container::StatePtr view, Seed from);
  std::string new_token();
  ports::Task<void> report_copy(container::Run run, container::Mount mount, std::string token);
  ports::Task<void> wait_until_unwanted(container::Run run);
  ports::Task<core::Result<void>> with_progress(container::Run run, container::Mount mount,
                                                std::string token,
                                                ports::Task<core::Result<void>> step);
  ports::Task<core::Result<void>> follow_copy(container::Run run, container::Mount mount,
                                              std::string token,
                                              ports::Task<core::Result<void>> copy);
  ports::Task<core::Result<void>> seed(Seed from);
  ports::Task<core::Result<void>> copy_from_image(Seed from, std::string directory);

  const ContainerNodePorts& ports_;
  const core::ClusterIdentity cluster_;
  Log log_;
  std::map<container::Run, std::string> progress_;
};

}  // namespace drivers
