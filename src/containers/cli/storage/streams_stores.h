#pragma once

#include <string>

#include "base/cli/client/admin_call.h"
#include "containers/model/api/storage.h"
#include "containers/model/stream_stack/stream_stack.h"

// Requests the stores of `storage deploy-streams`. Each request is retried until --timeout.

namespace app {

ports::Task<core::Result<api::StorageBucket>> create_streams_bucket(AdminCall& call,
                                                                    std::string name);

/// Checks first that the stream nodes will be able to use the pool.
///
/// conflict: this machine, a container node or the stream cluster cannot use a WAL in RADOS.
ports::Task<core::Result<api::StoragePool>> create_streams_pool(
    AdminCall& call, container::stream_stack::Options options, container::stream_stack::Plan plan);

}  // namespace app
