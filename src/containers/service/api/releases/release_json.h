#pragma once

#include <vector>

#include "containers/model/api/deploys.h"
#include "containers/model/release/deploy_forecast.h"
#include "containers/service/api/api_call.h"

namespace drivers {

core::Result<api::StackHistory> show_stack_history(const ApiMoment& now, const ApiCall& call);

/// The `services` of a dry run. `unbuilt` is the request's field.
std::vector<api::ServiceForecast> service_forecasts(
    const std::vector<container::ServiceForecast>& forecasts, const container::Words& unbuilt);

api::Strings instance_ids(const std::vector<container::InstanceKey>& instances);

}  // namespace drivers
