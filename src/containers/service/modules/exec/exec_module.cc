#include "containers/service/modules/exec/exec_module.h"

#include <fmt/format.h>

#include <boost/asio/this_coro.hpp>
#include <utility>

#include "base/core/encoding/codec.h"
#include "base/drivers/access/caller.h"
#include "base/drivers/http/json_answer.h"
#include "base/ports/concurrency.h"

namespace drivers {
namespace {

/// Covers Docker's steps to create and start the command.
constexpr core::Time kExecOpenTimeout = std::chrono::seconds(45);

}  // namespace

ExecModule::ExecModule(ModuleContext context, std::unique_ptr<ports::ExecRunner> runner,
                       IsOwnName is_own_name)
    : context_(std::move(context)),
      runner_(std::move(runner)),
      is_own_name_(std::move(is_own_name)),
      host_(
          {context_.logic, context_.timers, context_.random, context_.service, context_.containers},
          *runner_) {
  context_.requests.handle(NodeRequest::exec, [this](core::NodeId from, std::string message) {
    return host_.receive(from, std::move(message));
  });
}

std::vector<Sample> ExecModule::samples() const {
  return {sample_of("clouduler_exec_sessions", "Open exec sessions in this node's containers",
                    Sample::Kind::gauge, static_cast<double>(host_.session_count()))};
}

ports::Task<void> ExecModule::serve(ports::HttpExchange& exchange, std::string instance) {
  const core::HttpRequest& request = exchange.request();
  if (auto refusal = refuse_exec_upgrade(request, is_own_name_)) {
    co_return exchange.respond(std::move(*refusal));
  }
  auto options = parse_exec_body(request.body);
  if (!options) co_return exchange.respond(error_answer(options.error()));
  auto opening = open(caller_of(request), std::move(instance), std::move(*options));
  const auto remote = co_await ports::run_on(context_.logic, std::move(opening));
  if (!remote) co_return exchange.respond(error_answer(remote.error()));

  core::HttpResponse head;
  head.status = 101;
  head.headers.add("Upgrade", container::kExecProtocol);
  head.headers.add("X-Clouduler-Node", remote->node_name);
  exchange.begin(std::move(head));
  const auto executor = co_await ports::asio::this_coro::executor;
  ExecRelay relay(context_, executor, exchange, *remote);
  co_await relay.run();
}

ports::Task<core::Result<RemoteExec>> ExecModule::open(std::string caller, std::string instance,
                                                       container::ExecOptions options) {
  context_.log_line(exec_audit_line(caller, instance, options));
  CO_TRY_VOID(check_exec_allowed(context_.service));
  const container::StatePtr view = context_.service.view();
  const auto key = container::parse_instance_key(instance);
  const auto found = key ? view->instances.find(*key) : view->instances.end();
  if (!key || found == view->instances.end()) {
    co_return core::fail(
        core::Errc::not_found,
        fmt::format("no such instance: {}; `clouduler instance ls` lists the IDs", instance));
  }
  const container::InstanceRow& row = found->second;
  if (!view->nodes.contains(row.node)) {
    co_return core::fail(core::Errc::conflict, instance + " has not been placed on a node yet");
  }
  RemoteExec remote{.node = row.node, .node_name = view->nodes.at(row.node).name};
  const ExecMessage message =
      ExecOpen{.run = {.instance = *key, .epoch = row.epoch}, .options = std::move(options)};
  auto response = co_await context_.requests.send(remote.node, NodeRequest::exec,
                                                  core::encoded(message), kExecOpenTimeout);
  if (!response && response.error().code == core::Errc::unknown) {
    response.error().context += "; the command may have started";
  }
  if (!response) co_return tl::unexpected(response.error());
  CO_TRY(remote.session, core::decoded<std::uint64_t>(*response));
  co_return remote;
}

}  // namespace drivers
