#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/volumes/node_volumes.h"
#include "containers/service/node_ports.h"
#include "containers/service/node_requests.h"
#include "containers/service/proposer.h"
#include "containers/service/service.h"

namespace drivers {

struct VolumeSurveyRequest {
  std::vector<container::Storage> storages;
  using Reply = StorageStates;
  static constexpr NodeCall<OnlyField> kCall{NodeRequest::volume_survey};
};

struct ProjectSurveyRequest {
  std::string project;
  using Reply = container::ProjectContainers;
  static constexpr NodeCall<RawField> kCall{NodeRequest::project_survey};
};

/// Compares this node's storage with the cluster's volume rows, and reports it to the command log
/// and to the deploys of other nodes.
class LocalVolumes {
 public:
  using Life = std::function<std::optional<core::Life>()>;

  LocalVolumes(const ContainerNodePorts& ports, ContainerProposer& proposer, NodeRequests& requests,
               Life life);

  /// Asks any node. The response omits the storages on drives that the node cannot read.
  ports::Task<core::Result<StorageStates>> inspect(core::NodeId node,
                                                   std::vector<container::Storage> storages);

  /// Asks any node for the containers of a Compose project or Swarm stack.
  ports::Task<core::Result<container::ProjectContainers>> project_containers(core::NodeId node,
                                                                             std::string project);

  /// Fails if a volume of the run has had data and its storage is gone. Call it before any storage
  /// is created. `targets` are the paths of the container's anonymous and image volumes.
  ports::Task<core::Result<void>> check(container::StatePtr view, container::Run run,
                                        container::Words targets);

  /// Records that the run's volumes exist. This must succeed before the container is created.
  /// `instance_volumes` has the names of its anonymous and image volumes by target.
  ports::Task<core::Result<void>> confirm(container::StatePtr view, container::Run run,
                                          container::Texts instance_volumes);

  /// Proposes the VOLUME paths of the run's image, which needs_drive_volumes().
  ports::Task<core::Result<void>> report_image_volumes(container::Run run, container::Words paths);

  /// Once the cluster has volume rows, reports the volumes that no row shows as present, and ends.
  ports::Task<void> discover();

 private:
  ports::Task<core::Result<StorageStates>> inspect_here(std::vector<container::Storage> storages);
  ports::Task<core::Result<StorageStates>> on_survey(VolumeSurveyRequest request);
  ports::Task<core::Result<container::ProjectContainers>> on_project_survey(
      ProjectSurveyRequest request);
  ports::Task<core::Result<bool>> has_lost(container::VolumeRow row);
  ports::Task<core::Result<bool>> has_labels(container::Storage storage);
  ports::Task<core::Result<container::VolumeRows>> add_labelled(container::StatePtr view,
                                                                container::Run run,
                                                                container::Words targets,
                                                                container::VolumeRows found);
  ports::Task<core::Result<void>> report_unconfirmed();
  ports::Task<core::Result<void>> report(container::ReportVolumes command);

  const ContainerNodePorts& ports_;
  ContainerProposer& proposer_;
  NodeRequests& requests_;
  Life life_;
};

}  // namespace drivers
