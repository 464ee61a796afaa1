#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers that change nodes, instances, settings and join tokens. api_routes.cc describes each.

ApiTask remove_stack(ApiCall& call);
ApiTask move_instance(ApiCall& call);
ApiTask set_failover_settings(ApiCall& call);
ApiTask set_volume_settings(ApiCall& call);
ApiTask change_node(ApiCall& call);
ApiTask remove_node(ApiCall& call);
ApiTask confirm_node_down(ApiCall& call);
ApiTask finalize_container_upgrade(ApiCall& call);
ApiTask create_join_token(ApiCall& call);
ApiTask revoke_join_token(ApiCall& call);
ApiTask rotate_cluster_keys(ApiCall& call);

}  // namespace drivers
