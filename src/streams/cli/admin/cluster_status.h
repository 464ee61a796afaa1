#pragma once

#include "base/cli/client/admin_call.h"
#include "base/cluster/problem.h"
#include "streams/protocol/admin/status.h"

namespace app {

/// Asks all `nodes` at once, because some problems are visible on one node only. Returns the first
/// status with the problems of all, or an error if there is none. conflict: they are of
/// several clusters.
///
/// A node that is up but has not responded is a problem with the severity `unknown`. If every URL
/// has responded, then that node has no URL in `nodes`, and the severity is `if_unlisted`.
ports::Task<core::Result<admin::Status>> stream_cluster_status(
    ports::asio::any_io_executor executor, Endpoints nodes, cluster::Severity if_unlisted);

/// The inverse of drivers::condition_of().
cluster::Problems problems_of(const http::Condition& condition);

}  // namespace app
