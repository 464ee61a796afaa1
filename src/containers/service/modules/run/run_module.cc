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

bool is_plain_string(const ApiJson& value) {
  return value.is_string() && value.get_ref<const std::string&>().find('\0') == std::string::npos;
}

Result<std::optional<container::Words>> run_words_in(const ApiJson& body, const char* name) {
  const ApiJson words = body.value(name, ApiJson());
  if (words.is_null()) return std::nullopt;
  if (words.is_array() && std::all_of(words.begin(), words.end(), is_plain_string)) {
    return words.get<container::Words>();
  }
  return core::fail(Errc::invalid, fmt::format("'{}' must be a list of strings without NUL", name));
}

Result<container::Texts> run_environment_in(const ApiJson& body) {
  const ApiJson given = body.value("environment", ApiJson::object());
  if (!given.is_object()) return core::fail(Errc::invalid, "'environment' must be an object");
  container::Texts environment;
  for (const auto& item : given.items()) {
    const std::string& name = item.key();
    if (name.empty() || name.find('=') != std::string::npos || !is_plain_string(name) ||
        !is_plain_string(item.value())) {
      return core::fail(Errc::invalid, fmt::format("invalid environment variable '{}': it needs a "
                                                   "name without '=' and a string value",
                                                   name));
    }
    environment[name] = item.value().get<std::string>();
  }
  return environment;
}

Result<void> read_run_streams(const ApiJson& body, OneOffRequest& request) {
  TRY(const auto output, text_in(body, "output"));
  if (output && output != "attach" && output != "log") {
    return core::fail(Errc::invalid, "'output' must be \"attach\" or \"log\"");
  }
  if (output) request.output = output == "log" ? OneOffOutput::log : OneOffOutput::attach;
  TRY(request.allows_second_writer, flag_in(body, "allow_second_writer", false));
  TRY(request.has_stdin, flag_in(body, "stdin", false));
  TRY(request.has_terminal, flag_in(body, "tty", false));
  if ((request.has_stdin || request.has_terminal) && request.output != OneOffOutput::attach) {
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

Result<OneOffRequest> read_run_request(const std::string& id, const std::string& text) {
  const std::size_t dot = id.find('.');
  if (dot == std::string::npos) {
    return core::fail(Errc::invalid, fmt::format("'{}' must have the form STACK.SERVICE", id));
  }
  TRY(const ApiJson body, body_object(text));
  TRY_VOID(check_names(body, {"command", "entrypoint", "environment", "user", "workdir", "key",
                              "output", "stdin", "tty", "allow_second_writer"}));
  TRY(const auto key, text_in(body, "key"));
  OneOffRequest request{
      .stack = id.substr(0, dot), .service = id.substr(dot + 1), .key = key.value_or("")};
  if (request.key.size() > kMaxRunKeyLength ||
      request.key.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") != std::string::npos) {
    return core::fail(Errc::invalid, fmt::format("'key' must be at most {} digits and lowercase "
                                                 "letters",
                                                 kMaxRunKeyLength));
  }
  TRY(request.command, run_words_in(body, "command"));
  TRY(request.entrypoint, run_words_in(body, "entrypoint"));
  TRY(request.environment, run_environment_in(body));
  TRY(request.user, text_in(body, "user"));
  TRY(request.working_dir, text_in(body, "workdir"));
  if (request.working_dir && !request.working_dir->starts_with('/')) {
    return core::fail(Errc::invalid, fmt::format("the working directory '{}' must be absolute",
                                                 *request.working_dir));
  }
  TRY_VOID(read_run_streams(body, request));
  return request;
}

}  // namespace

Result<ApiTask> start_one_off_run(ApiCall& call) {
  TRY(OneOffRequest request, read_run_request(call.name, call.exchange.request().body));
  return call.options.modules.run->start(std::move(request));
}

Task<Result<ApiJson>> RunModule::start(OneOffRequest request) {
  if (request.key.empty()) request.key = fmt::format("{:08x}", context_.random.next() >> 32);
  const container::InstanceKey instance = one_off_instance(request);
  CO_TRY_VOID(fit_run_to_level(*context_.service.view(), request));
  ApiJson response{{"id", text_of(instance)},
                   {"stack", instance.stack},
                   {"awaits_client", request.output == OneOffOutput::attach}};
  // A client that repeats its request after a timeout must not start a second run.
  const auto exists = [this, &instance, &response] {
    const container::StatePtr view = context_.service.view();
    const container::ServiceSpec* service = find_spec(*view, instance);
    if (service == nullptr || !service->runs_once) return false;
    response["awaits_client"] = service->awaits_client;
    return true;
  };
  if (exists()) co_return response;

  CO_TRY(auto command, plan_one_off(*context_.service.view(), context_.secrets, request));
  command.at_ms = context_.timers.wall_now();
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.service.propose(std::move(command)));
  if (outcome.holds() || exists()) co_return response;
  // The log returns no reason. Planning again finds a writer that came first.
  CO_TRY_VOID(plan_one_off(*context_.service.view(), context_.secrets, request));
  co_return tl::unexpected(refusal(outcome.verdict, "stack " + instance.stack));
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
