#pragma once

#include <string>

#include "containers/service/api/deploy_request.h"
#include "containers/service/service.h"

namespace drivers {

/// Decides which image each service of the deploy runs, and adds warnings to `draft`. It changes
/// nothing in the cluster.
///
/// A name gets its registry's present digest, so that all nodes run the same image and no failover
/// changes the version (rule Q15). If the registry has none, the deployed digest stays. Without
/// either, each node uses its local image, and containers of an earlier local image are replaced.
/// The services `skipped` keep their deployed images.
ports::Task<DeployRequest> resolve_images(ContainerService& service, DeployRequest draft,
                                          container::Words skipped);

/// Warns about each service for which a rollback to `spec` does not restore the image.
container::Words lost_image_warnings(const container::StackSpec& deployed,
                                     const container::StackSpec& spec);

}  // namespace drivers
