#include <fmt/format.h>

#include <algorithm>

#include "containers/model/storage/ceph_health.h"
#include "containers/model/storage/client_config.h"
#include "containers/model/stream_stack/stream_stack.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/storage/storage_module.h"
#include "containers/service/modules/storage/storage_routes.h"

// The routes that give a program a bucket or a pool of the cluster's own storage.

namespace drivers {
namespace {

using core::Errc;

core::Result<void> check_store_name(const char* kind, const std::string& name) {
  if (container::stream_stack::is_bucket_name(name)) return {};
  return core::fail(Errc::invalid,
                    fmt::format("the {} name '{:.80}' must have 3 to 63 lowercase letters, digits "
                                "and inner hyphens",
                                kind, name));
}

/// Fails unless every reachable node that uses the storage has a gateway.
core::Result<void> check_gateways(const StorageModule::Progress& nodes) {
  for (const auto& [name, node] : nodes) {
    if (!node || !node->setup.has_drive || node->setup.has_gateway) continue;
    if (std::ranges::count(node->setup.missing, "radosgw") != 0) {
      return core::fail(Errc::conflict, fmt::format("node {} lacks the S3 gateway", name),
                        "run `apt-get install --no-install-recommends radosgw` there");
    }
    return core::fail(Errc::unavailable,
                      fmt::format("the S3 gateway of node {} is starting{}{}", name,
                                  node->problem.empty() ? "" : ": ", node->problem));
  }
  return {};
}

/// Sends a request that is safe to repeat to the node that runs Ceph's commands.
template <class Request>
ports::Task<core::Result<typename Request::Reply>> call_coordinator(ApiCall& call,
                                                                    Request request) {
  const container::StatePtr view = call.service.view();
  const auto node = find_node_id(*view, ceph_coordinator(*view));
  if (!node) co_return core::fail(Errc::unavailable, "no host of the storage is reachable");
  auto reply = co_await call_if_reachable(call.options.modules.storage->context(), *node, request,
                                          kStorageCallTimeout);
  if (reply) co_return reply;
  const Errc code = reply.error().code == Errc::unknown ? Errc::unavailable : reply.error().code;
  co_return core::fail(code, reply.error().context);
}

}  // namespace

ports::Task<core::Result<api::StorageBucket>> create_storage_bucket(ApiCall& call,
                                                                    api::NewStorageBucket bucket) {
  CO_TRY_VOID(check_store_name("bucket", bucket.name));
  container::SetCeph command{call.service.view()->ceph, "an operator turned the S3 gateways on",
                             call.timers.wall_now()};
  if (command.row.stage != container::CephStage::ready) co_return no_storage();
  if (command.row.gateways == container::CephGateways::off) {
    command.row.gateways = container::CephGateways::requested;
    CO_TRY_VOID(co_await call.service.propose(command));
  }
  const StorageModule::Progress nodes = co_await call.options.modules.storage->progress();
  CO_TRY_VOID(check_gateways(nodes));
  const BucketRequest request{bucket.name};
  CO_TRY(const container::BucketKeys keys, co_await call_coordinator(call, request));
  co_return api::StorageBucket{.name = bucket.name,
                               .port = container::kCephGatewayPort,
                               .region = "us-east-1",
                               .access_key = keys.access_key,
                               .secret_key = keys.secret_key};
}

ports::Task<core::Result<api::StoragePool>> create_storage_pool(ApiCall& call,
                                                                api::NewStoragePool pool) {
  CO_TRY_VOID(check_store_name("pool", pool.name));
  const container::StatePtr view = call.service.view();
  if (view->ceph.stage != container::CephStage::ready) co_return no_storage();
  const std::string coordinator = ceph_coordinator(*view);
  const auto node = find_node_id(*view, coordinator);
  if (node && view->nodes.at(*node).facts.newest_format <= container::feature::kOwnStorage.level) {
    co_return core::fail(Errc::conflict,
                         fmt::format("node {} runs an earlier release", coordinator),
                         "upgrade it first");
  }
  // The prefix keeps the request away from the pools and users of Ceph and the drive.
  const PoolRequest request{"clouduler-" + pool.name};
  CO_TRY(const std::string key, co_await call_coordinator(call, request));
  co_return api::StoragePool{.name = request.name, .config = client_config(view->ceph, key)};
}

}  // namespace drivers
