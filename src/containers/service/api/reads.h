#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers that report the node's view and status. api_routes.cc describes each.

ports::Task<void> serve_health(ApiCall& call);
ports::Task<void> serve_readiness(ApiCall& call);
ports::Task<void> serve_metrics(ApiCall& call);

core::Result<api::Node> show_node(const ApiMoment& now, const ApiCall& call);
core::Result<api::Rehearsal> show_rehearsal(const ApiMoment& now, const ApiCall& call);
core::Result<api::Stack> show_stack(const ApiMoment& now, const ApiCall& call);
core::Result<api::Instance> show_instance(const ApiMoment& now, const ApiCall& call);
core::Result<api::InstanceList> list_instances(const ApiMoment& now, const ApiCall& call);
core::Result<api::EventList> list_events(const ApiMoment& now, const ApiCall& call);

}  // namespace drivers
