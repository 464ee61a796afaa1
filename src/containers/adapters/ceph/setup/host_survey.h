#pragma once

#include "containers/adapters/ceph/ceph_options.h"
#include "containers/ports/ceph_host.h"

namespace adapters {

/// Inspects this machine, whose files `setup` describes. Blocks for a few seconds at most.
container::HostSurvey survey_host(container::CephSetup setup,
                                  const container::SurveyRequest& request);

/// Sets the fields that InventoryRequest::checks_clients asks for. `client` is the configured one.
void survey_clients(CephClientKind client, container::HostInventory& inventory);

}  // namespace adapters
