#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers for the cluster network, services and service discovery. api_routes.cc describes each.

core::Result<ApiJson> show_network(const ApiMoment& now, const ApiCall& call);
core::Result<ApiJson> show_service(const ApiMoment& now, const ApiCall& call);
core::Result<ApiJson> show_traefik_config(const ApiMoment& now, const ApiCall& call);
core::Result<ApiJson> show_prometheus_targets(const ApiMoment& now, const ApiCall& call);
ApiTask set_network_settings(ApiCall& call);
ApiTask create_cluster_network(ApiCall& call);
ApiTask remove_cluster_network(ApiCall& call);

}  // namespace drivers
