#pragma once

#include <string>

#include "containers/model/api/operations.h"
#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers that change a deployed stack without creating a version. api_routes.cc describes each.

struct ServiceAddress {
  std::string stack;
  std::string service;
};

/// Splits STACK.SERVICE.
core::Result<ServiceAddress> read_service_id(const std::string& id);

ports::Task<core::Result<api::StackRemoved>> remove_stack(ApiCall& call);
ports::Task<core::Result<api::ServiceRestarted>> restart_service(ApiCall& call,
                                                                 http::NoFields request);

// These keep the volumes and the replica counts. A start checks the volumes as a first deploy does.

ports::Task<core::Result<api::StackStateChange>> stop_stack(ApiCall& call, http::NoFields request);
ports::Task<core::Result<api::StackStarted>> start_stack(ApiCall& call, api::VolumeChoices choices);
ports::Task<core::Result<api::ServiceStateChange>> stop_service(ApiCall& call,
                                                                http::NoFields request);
ports::Task<core::Result<api::ServiceStarted>> start_service(ApiCall& call,
                                                             api::VolumeChoices choices);

}  // namespace drivers
