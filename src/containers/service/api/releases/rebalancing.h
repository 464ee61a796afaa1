#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// /v1/rebalance. The cluster does not store a plan: the client sends the confirmed moves that
// remain, the node starts the first one, and the client waits for it before the next request.

ApiJson rebalance_json(const container::State& state);
ApiTask start_rebalance_move(ApiCall& call);

}  // namespace drivers
