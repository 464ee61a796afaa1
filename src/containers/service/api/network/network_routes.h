#pragma once

#include "containers/model/api/network.h"
#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers for the cluster network, services and service discovery. api_routes.cc describes each.

core::Result<api::Network> show_network(const ApiMoment& now, const ApiCall& call);
core::Result<api::Service> show_service(const ApiMoment& now, const ApiCall& call);
core::Result<ApiJson> show_traefik_config(const ApiMoment& now, const ApiCall& call);
core::Result<std::vector<api::TargetGroup>> show_prometheus_targets(const ApiMoment& now,
                                                                    const ApiCall& call);
ports::Task<core::Result<api::NetworkSettings>> set_network_settings(
    ApiCall& call, api::NetworkSettingsChange change);
ports::Task<core::Result<api::Network>> create_cluster_network(ApiCall& call,
                                                               api::NewNetwork request);
ports::Task<core::Result<api::Removed>> remove_cluster_network(ApiCall& call);

}  // namespace drivers
