#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers that change nodes, instances, settings and join tokens. api_routes.cc describes each.

ports::Task<core::Result<api::InstanceMoved>> move_instance(ApiCall& call,
                                                            api::InstanceMove request);
ports::Task<core::Result<api::Settings>> set_failover_settings(ApiCall& call,
                                                               api::FailoverSettingsChange change);
ports::Task<core::Result<api::ChangedVolumeSettings>> set_volume_settings(
    ApiCall& call, api::VolumeSettings settings);
ports::Task<core::Result<api::ChangedNode>> change_node(ApiCall& call, api::NodeChange change);
ports::Task<core::Result<api::RemovedNode>> remove_node(ApiCall& call);
ports::Task<core::Result<api::ConfirmedNode>> confirm_node_down(ApiCall& call,
                                                                api::DownConfirmation request);
ports::Task<core::Result<api::Cluster>> finalize_container_upgrade(ApiCall& call,
                                                                   http::IgnoredFields request);
ports::Task<core::Result<api::NewJoinToken>> create_join_token(ApiCall& call,
                                                               api::JoinTokenRequest request);
ports::Task<core::Result<api::RevokedJoinToken>> revoke_join_token(ApiCall& call);
ports::Task<core::Result<api::Cluster>> rotate_cluster_keys(ApiCall& call,
                                                            http::IgnoredFields request);

}  // namespace drivers
