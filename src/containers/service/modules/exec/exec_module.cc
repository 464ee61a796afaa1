#include "containers/service/modules/exec/exec_module.h"

#include <fmt/format.h>

#include <boost/asio/this_coro.hpp>
#include <utility>

#include "base/drivers/access/caller.h"
#include "base/drivers/http/json_answer.h"
#include "base/ports/concurrency.h"

namespace drivers {
namespace {

/// Covers Docker's steps to create and start the command.
constexpr core::Time kExecOpenTimeout = std::chrono::seconds(45);

core::Result<container::Run> find_placed_run(const container::State& state,
                                             const std::string& instance) {
  const auto key = container::parse_instance_key(instance);
  const auto found = key ? state.instances.find(*key) : state.instances.end();
  if (!key || found == state.instances.end()) {
    return core::fail(
        core::Errc::not_found,
        fmt::format("no such instance: {}; `clouduler instance ls` lists the IDs", instance));
  }
  if (!state.nodes.contains(found->second.node)) {
    return core::fail(core::Errc::conflict, instance + " has not been placed on a node yet");
  }
  return container::Run{.instance = *key, .epoch = found->second.epoch};
}

}  // namespace

ExecModule::ExecModule(ModuleContext context, std::unique_ptr<ports::ExecRunner> runner,
                       IsOwnName is_own_name)
    : context_(std::move(context)),
      runner_(std::move(runner)),
      is_own_name_(std::move(is_own_name)),
      host_({context_.logic, context_.timers, context_.random, context_.service,
             context_.containers, context_.set_attached},
            *runner_) {
  host_.serve(context_.requests);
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
  co_await relay(exchange, std::move(opening));
}

ports::Task<void> ExecModule::serve_attach(ports::HttpExchange& exchange, std::string instance) {
  const core::HttpRequest& request = exchange.request();
  // Like the request that creates the run, it may come through a proxy with any name.
  const IsOwnName any_name = [](const std::string&) { return true; };
  if (auto refusal = refuse_exec_upgrade(request, any_name)) {
    co_return exchange.respond(std::move(*refusal));
  }
  const auto size = parse_attach_body(request.body);
  if (!size) co_return exchange.respond(error_answer(size.error()));
  auto opening = attach(caller_of(request), std::move(instance), *size);
  co_await relay(exchange, std::move(opening));
}

ports::Task<void> ExecModule::relay(ports::HttpExchange& exchange,
                                    ports::Task<core::Result<RemoteExec>> opening) {
  const auto remote = co_await ports::run_on(context_.logic, std::move(opening));
  if (!remote) co_return exchange.respond(error_answer(remote.error()));

  core::HttpResponse head;
  head.status = 101;
  head.headers.add("Upgrade", container::kExecProtocol);
  head.headers.add("X-Clouduler-Node", remote->node_name);
  exchange.begin(std::move(head));
  const auto executor = co_await ports::asio::this_coro::executor;
  ExecRelay copier(context_, executor, exchange, *remote);
  co_await copier.run();
}

ports::Task<core::Result<RemoteExec>> ExecModule::open(std::string caller, std::string instance,
                                                       container::ExecOptions options) {
  context_.log_line(exec_audit_line(caller, instance, options));
  CO_TRY_VOID(check_exec_allowed(context_.service));
  const container::StatePtr view = context_.service.view();
  CO_TRY(const container::Run run, find_placed_run(*view, instance));
  const ExecOpen request{.run = run, .options = std::move(options)};
  co_return co_await request_session(view, run, encode_request(request));
}

ports::Task<core::Result<RemoteExec>> ExecModule::attach(std::string caller, std::string instance,
                                                         container::TerminalSize size) {
  CO_TRY_VOID(check_exec_allowed(context_.service));
  const container::StatePtr view = context_.service.view();
  CO_TRY(const container::Run run, find_placed_run(*view, instance));
  const container::ServiceSpec& service = *find_spec(*view, run.instance);
  if (!service.awaits_client) {
    co_return core::fail(core::Errc::conflict,
                         instance + " is not a one-off run that awaits a client; use exec instead");
  }
  context_.log_line(fmt::format("audit: {} requested attach to {}", caller, text_of(run.instance)));
  const container::ExecOptions options{
      .command = {}, .has_stdin = service.has_stdin, .has_terminal = service.has_tty, .size = size};
  const ExecAttach request{.run = run, .options = options};
  co_return co_await request_session(view, run, encode_request(request));
}

ports::Task<core::Result<RemoteExec>> ExecModule::request_session(container::StatePtr view,
                                                                  container::Run run,
                                                                  NodeMessage request) {
  const core::NodeId node = view->instances.at(run.instance).node;
  RemoteExec remote{.node = node, .node_name = view->nodes.at(node).name};
  auto response =
      co_await context_.requests.send(remote.node, std::move(request), kExecOpenTimeout);
  if (!response && response.error().code == core::Errc::unknown) {
    response.error().context += "; the command may have started";
  }
  CO_TRY(remote.session, ports::decode_reply<ExecOpen::Reply>(response));
  co_return remote;
}

}  // namespace drivers
