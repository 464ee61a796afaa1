#pragma once

#include "containers/model/api/operations.h"
#include "containers/service/api/api_call.h"

namespace drivers {

// /v1/rebalance. The cluster does not store a plan: the client sends the confirmed moves that
// remain, the node starts the first one, and the client waits for it before the next request.

api::RebalancePlan show_rebalance_plan(const container::State& state);
ports::Task<core::Result<api::RebalanceStarted>> start_rebalance_move(ApiCall& call,
                                                                      api::Rebalance request);

}  // namespace drivers
