#pragma once

#include <string>

#include "containers/model/state/command.h"
#include "containers/service/uploads/local_uploads.h"

namespace drivers {

/// The parts of a node that store_deploy_uploads() uses. They outlive its executor's work.
struct UploadContext {
  const ContainerNodePorts& ports;
  NodeRequests& requests;
  LocalUploads& local;
  core::NodeId self;
};

/// Returns the command with references instead of inline files, once a majority of the voters has
/// stored them durably. Propose it at once, because nodes remove unused uploads after a while.
/// unavailable: too few voters stored an upload.
ports::Task<core::Result<container::DeployStack>> store_deploy_uploads(
    UploadContext context, container::StatePtr view, container::DeployStack command);

}  // namespace drivers
