#include "containers/cli/storage/streams_stores.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/adapters/process/shared_library.h"
#include "base/cli/client/client_loop.h"

namespace app {

/// The part of a stream node's `GET /admin/cluster` that this command needs.
struct StreamFormat {
  std::uint64_t format_level;
};

namespace {

constexpr std::chrono::seconds kStoreRetryDelay(2);

template <class Response, class Request>
ports::Task<core::Result<Response>> create_store(AdminCall& call, std::string kind,
                                                 Request request) {
  CO_TRY(const core::Time timeout, call.flags.seconds("timeout", core::Time(1)));
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (;;) {
    const auto store = co_await call.client.post<Response>("/v1/storage/" + kind + "s", request);
    if (store) co_return static_cast<const Response&>(*store);
    if (!may_pass(store.error())) co_return std::unexpected(store.error());
    if (std::chrono::steady_clock::now() >= deadline) {
      co_return core::fail(store.error(),
                           fmt::format("--timeout expired before {} {} was ready: {}; check "
                                       "`clouduler storage status`, and repeat the command",
                                       kind, request.name, store.error().context));
    }
    call.progress(fmt::format("waiting for {} {}: {}", kind, request.name, store.error().context));
    co_await pause_for(kStoreRetryDelay);
  }
}

/// A stream node makes the same check at its start, so a cluster that does not respond passes.
ports::Task<core::Result<void>> check_running_format(AdminCall& call,
                                                     container::stream_stack::Options options,
                                                     std::vector<std::string> hosts) {
  const std::map<std::string, std::string> given{
      {kStreamAdmin.name.flag, fmt::format("https://{}:9090", fmt::join(hosts, ":9090,https://"))},
      {"tls-ca", options.directory + "/ca.pem"},
      {"token-file", options.directory + "/admin.token"}};
  const auto no_variables = [](const std::string&) { return std::optional<std::string>(); };
  const auto nodes =
      endpoints_of(Flags(admin_flags(), given, no_variables), kStreamAdmin.name.flag);
  if (!nodes) co_return core::Result<void>();
  AdminClient client(http_channel(call.executor, *nodes), kStreamAdmin.name);
  const auto format = co_await client.get<StreamFormat>("/admin/cluster");
  if (!format) co_return core::Result<void>();
  co_return check_stream_format(options, format->format_level);
}

}  // namespace

ports::Task<core::Result<api::StorageBucket>> create_streams_bucket(AdminCall& call,
                                                                    std::string name) {
  return create_store<api::StorageBucket>(call, "bucket", api::NewStorageBucket{std::move(name)});
}

ports::Task<core::Result<api::StoragePool>> create_streams_pool(
    AdminCall& call, container::stream_stack::Options options, container::stream_stack::Plan plan) {
  if (plan.builds_image && !adapters::SharedLibrary::load(adapters::kLibrados)) {
    co_return core::fail(core::Errc::conflict,
                         "this machine lacks librados, which the image needs for a WAL in RADOS",
                         "install librados2, or run the command on a node");
  }
  if (plan.moves_to_pool) CO_TRY_VOID(co_await check_running_format(call, options, plan.hosts));
  const api::NewStoragePool request{container::stream_stack::pool_request(options.name)};
  auto pool = co_await create_store<api::StoragePool>(call, "pool", request);
  if (pool || pool.error().status != 404) co_return pool;
  co_return core::fail(core::Errc::conflict,
                       "the container node runs an earlier release, which has no WAL in RADOS",
                       "upgrade it first");
}

}  // namespace app
