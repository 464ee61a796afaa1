#include <fmt/format.h>

#include <set>
#include <utility>
#include <vector>

#include "base/cli/client/client_flags.h"
#include "base/cli/tell.h"
#include "base/core/encoding/number.h"
#include "containers/cli/commands.h"
#include "containers/cli/releases/release_wait.h"
#include "containers/model/api/operations.h"
#include "containers/model/release/scale.h"

namespace app {
namespace {

AdminTask restart_service(AdminCall& call) {
  CO_TRY(const WaitOptions options, wait_options(call.flags));
  const auto deadline = options.deadline();
  const std::string& id = call.arguments.at(0);
  const std::string target = "/v1/services/" + escaped(id) + "/restart";
  CO_TRY(const auto response, co_await call.client.post<api::ServiceRestarted>(target));
  print_release_warnings(response.warnings);
  if (!options.waits) co_return call.show(response, id + " is restarting\n");
  InstanceWait wait = wait_for_change(id, response.since, deadline);
  CO_TRY_VOID(co_await await_up(call.client, std::move(wait)));
  co_return call.show(response, id + " is restarted\n");
}

struct ScaleArgument {
  std::string id;
  std::uint32_t replicas = 0;
};

core::Result<std::vector<ScaleArgument>> parse_scale_arguments(
    const std::vector<std::string>& words) {
  std::vector<ScaleArgument> arguments;
  std::set<std::string> ids;
  for (const std::string& word : words) {
    const std::size_t equals = word.find('=');
    const std::string id = word.substr(0, equals);
    const auto replicas = core::parse_number<std::uint32_t>(
        equals == std::string::npos ? std::string() : word.substr(equals + 1));
    if (id.empty() || !replicas || *replicas > container::kMaxScaledReplicas) {
      return core::fail(
          core::Errc::invalid,
          fmt::format("invalid argument '{}': use STACK.SERVICE=N, with N from 0 to {}", word,
                      container::kMaxScaledReplicas));
    }
    if (!ids.insert(id).second) {
      return core::fail(core::Errc::invalid, fmt::format("service {} is given twice", id));
    }
    arguments.push_back({.id = id, .replicas = *replicas});
  }
  return arguments;
}

auto request_scale(AdminClient& client, const ScaleArgument& argument, bool is_dry) {
  return client.post<api::ServiceScaled>(
      "/v1/services/" + escaped(argument.id) + "/scale",
      api::Scale{.replicas = argument.replicas, .dry_run = is_dry});
}

/// Waits until the service's instances are up and its surplus containers have stopped.
ports::Task<core::Result<void>> await_scale(AdminClient& client, const api::ServiceScaled& scaled,
                                            std::chrono::steady_clock::time_point deadline) {
  InstanceWait wait = wait_for_change(scaled.id, scaled.version, deadline);
  CO_TRY_VOID(co_await await_up(client, wait));
  wait.is_selected = [&scaled, is_of_service = wait.is_selected](const std::string& instance) {
    const auto slot = core::parse_number<std::uint64_t>(instance.substr(instance.rfind('.') + 1));
    return is_of_service(instance) && slot && *slot > scaled.replicas;
  };
  co_return co_await await_stopped(client, std::move(wait));
}

AdminTask scale_services(AdminCall& call) {
  CO_TRY(const WaitOptions options, wait_options(call.flags));
  const auto deadline = options.deadline();
  CO_TRY(const auto arguments, parse_scale_arguments(call.arguments));
  // A mistake in a later argument must not leave the earlier services scaled.
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    CO_TRY_VOID(co_await request_scale(call.client, arguments[i], true));
  }
  std::vector<api::ServiceScaled> services;
  ApiJson responses = ApiJson::array();
  std::string done;
  for (const ScaleArgument& argument : arguments) {
    const auto scaled = co_await request_scale(call.client, argument, false);
    if (!scaled) {
      tell("{}", done);
      co_return std::unexpected(scaled.error());
    }
    print_release_warnings(scaled->warnings);
    responses.push_back(scaled->json);
    services.push_back(*scaled);
    done += fmt::format("{} is scaled to {}\n", argument.id, argument.replicas);
  }
  for (std::size_t i = 0; i < services.size() && options.waits; ++i) {
    CO_TRY_VOID(co_await await_scale(call.client, services[i], deadline));
  }
  const ApiJson result{{"services", responses}};
  co_return call.show(result, done);
}

}  // namespace

CommandSpec service_restart_command() {
  return {.path = "service restart",
          .summary = "Replace a service's containers in a rolling update",
          .arguments = {"STACK.SERVICE"},
          .flags = release_flags(),
          .examples =
              "  # Restart the service web of the stack shop\n"
              "  clouduler service restart shop.web\n",
          .run = calls(kContainerApi, restart_service),
          .details =
              "The restart follows the service's update_config and keeps its image digest. "
              "Completed and failed instances run again."};
}

CommandSpec service_scale_command() {
  return {.path = "service scale",
          .summary = "Change the number of replicas of services",
          .arguments = {"STACK.SERVICE=N..."},
          .flags = release_flags(),
          .examples =
              "  # Run five replicas of web and stop all replicas of worker\n"
              "  clouduler service scale shop.web=5 shop.worker=0\n",
          .run = calls(kContainerApi, scale_services),
          .details =
              "The remaining instances do not restart. The next `clouduler stack deploy` resets "
              "the number of replicas to the value in the compose file."};
}

}  // namespace app
