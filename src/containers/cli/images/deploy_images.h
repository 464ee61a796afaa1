#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/cli/client/admin_call.h"
#include "containers/model/api/deploys.h"
#include "containers/model/compose/build_spec.h"
#include "containers/model/spec/service_spec.h"

namespace app {

/// The flags of `stack deploy` that provide_images() reads: --build, --send-images and others.
std::vector<FlagSpec> image_flags();

struct DeployImages {
  std::string stack;
  std::string project_directory;  // Relative build contexts start here.
  container::StackSpec spec;
  std::map<std::string, container::compose::BuildSpec> builds;  // By service.
  Flags flags;                                                  // Must include image_flags().
};

/// Builds the stack's images with the local Docker, uploads those that the cluster lacks, and waits
/// until two nodes have each of them. Progress goes to stderr. Returns the deploy `request` with
/// the fields that name the images.
///
/// A dry run takes the same steps, but it uploads nothing and gives no name to the images that it
/// builds. It lists the services whose image it cannot determine in `unbuilt`.
ports::Task<core::Result<api::Deploy>> provide_images(AdminClient& client, DeployImages images,
                                                      api::Deploy request);

}  // namespace app
