#include "containers/service/modules/run/run_module.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "containers/model/state/features.h"
#include "containers/service/api/asked.h"

namespace drivers {

using container::OneOffOutput;
using container::OneOffRequest;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr std::size_t kMaxRunKeyLength = 16;
constexpr core::Time kRunSweepPause = std::chrono::seconds(2);

bool has_nul(const std::string& text) {
  return text.find('\0') != std::string::npos;
}

Result<void> check_run_words(const std::optional<api::Strings>& words, const char* name) {
  if (!words || std::ranges::none_of(*words, has_nul)) return {};
  return core::fail(Errc::invalid, fmt::format("'{}' must be a list of strings without NUL", name));
}

Result<void> check_run(const api::OneOffRun& run) {
  if (run.key.size() > kMaxRunKeyLength ||
      run.key.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") != std::string::npos) {
    return core::fail(Errc::invalid, fmt::format("'key' must be at most {} digits and lowercase "
                                                 "letters",
                                                 kMaxRunKeyLength));
  }
  TRY_VOID(check_run_words(run.command, "command"));
  TRY_VOID(check_run_words(run.entrypoint, "entrypoint"));
  for (const auto& [name, value] : run.environment) {
    if (name.empty() || name.find('=') != std::string::npos || has_nul(name) || has_nul(value)) {
      return core::fail(Errc::invalid, fmt::format("invalid environment variable '{}': it needs a "
                                                   "name without '=' and a string value",
                                                   name));
    }
  }
  if (run.workdir && !run.workdir->starts_with('/')) {
    return core::fail(Errc::invalid,
                      fmt::format("the working directory '{}' must be absolute", *run.workdir));
  }
  if ((run.stdin_ || run.tty) && (!run.output || *run.output != "attach")) {
    return core::fail(Errc::invalid, "'stdin' and 'tty' require that 'output' is \"attach\"");
  }
  return {};
}

/// Below the format level of attached runs, the client reads the log instead.
Result<void> fit_run_to_level(const container::State& state, OneOffRequest& request) {
  const auto feature = container::feature::kComposeParity.named("stdin or a terminal for a run");
  if (request.output != OneOffOutput::attach || state.cluster.supports(feature)) return {};
  if (request.has_stdin || request.has_terminal) return state.cluster.require(feature);
  request.output = OneOffOutput::log;
  return {};
}

}  // namespace

Result<Task<Result<api::OneOffStarted>>> start_one_off_run(ApiCall& call, api::OneOffRun run) {
  const std::size_t dot = call.name.find('.');
  if (dot == std::string::npos) {
    return core::fail(Errc::invalid,
                      fmt::format("'{}' must have the form STACK.SERVICE", call.name));
  }
  TRY_VOID(check_run(run));
  OneOffRequest request{.stack = call.name.substr(0, dot),
                        .service = call.name.substr(dot + 1),
                        .key = run.key,
                        .command = std::move(run.command),
                        .entrypoint = std::move(run.entrypoint),
                        .environment = std::move(run.environment),
                        .user = std::move(run.user),
                        .working_dir = std::move(run.workdir),
                        .has_stdin = run.stdin_,
                        .has_terminal = run.tty,
                        .allows_second_writer = run.allow_second_writer};
  if (run.output) request.output = *run.output == "log" ? OneOffOutput::log : OneOffOutput::attach;
  return call.options.modules.run->start(std::move(request));
}

Task<Result<api::OneOffStarted>> RunModule::start(OneOffRequest request) {
  if (request.key.empty()) request.key = fmt::format("{:08x}", context_.random.next() >> 32);
  const container::InstanceKey instance = one_off_instance(request);
  CO_TRY_VOID(fit_run_to_level(*context_.service.view(), request));
  api::OneOffStarted response{.id = text_of(instance),
                              .stack = instance.stack,
                              .awaits_client = request.output == OneOffOutput::attach};
  // A client that repeats its request after a timeout must not start a second run.
  const auto exists = [this, &instance, &response] {
    const container::StatePtr view = context_.service.view();
    const container::ServiceSpec* service = find_spec(*view, instance);
    if (service == nullptr || !service->runs_once) return false;
    response.awaits_client = service->awaits_client;
    return true;
  };
  if (exists()) co_return response;

  CO_TRY(auto command, plan_one_off(*context_.service.view(), context_.secrets, request));
  command.at_ms = context_.timers.wall_now();
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.service.propose(std::move(command)));
  if (outcome.holds() || exists()) co_return response;
  // The log returns no reason. Planning again finds a writer that came first.
  CO_TRY_VOID(plan_one_off(*context_.service.view(), context_.secrets, request));
  co_return std::unexpected(refusal(outcome.verdict, "stack " + instance.stack));
}

Task<void> RunModule::run() {
  for (container::FinishedOneOffs finished;;) {
    co_await context_.timers.sleep_until(context_.timers.now() + kRunSweepPause);
    // Every node counts, so that a new leader need not begin again.
    const std::vector<std::string> expired =
        expired_one_offs(*context_.service.view(), context_.plausible_now(), finished);
    if (!context_.service.status().is_leader) continue;
    for (const std::string& stack : expired) {
      const container::RemoveStack command{.name = stack, .at_ms = context_.timers.wall_now()};
      (void)co_await context_.service.propose(command);  // The next pass retries.
    }
  }
}

}  // namespace drivers
