#include "containers/cli/releases/release_wait.h"

#include <cstdio>

#include "base/cli/client/client_flags.h"
#include "base/cli/tell.h"

namespace app {

std::vector<FlagSpec> release_flags() {
  return api_flags(
      with_waiting(kWaitsUnlessDetached, "the instances are up",
                   {{"timeout", "DURATION", "10m", "Maximum time to wait for the instances"}}));
}

void print_release_warnings(const api::Strings& warnings) {
  for (const std::string& warning : warnings) tell("{}\n", warning);
}

InstanceWait wait_for_change(const std::string& name, std::uint64_t index,
                             std::chrono::steady_clock::time_point deadline) {
  InstanceWait wait{.stack = name.substr(0, name.find('.')),
                    .deadline = deadline,
                    .index = index,
                    .checks_ports = true};
  if (wait.stack != name) wait.is_selected = instances_of_service(name);
  return wait;
}

InstanceFilter instances_of_service(const std::string& service_id) {
  return [service_id](const std::string& id) { return id.substr(0, id.rfind('.')) == service_id; };
}

FlagSpec force_flag() {
  return without_variable(
      {"force", "", "", "Stop a running service even if its replacement fits on no node"});
}

int show_with_survival(AdminCall& call, const ApiJson& response,
                       const std::optional<api::Survival>& survival, const std::string& text) {
  const int status = call.show(response, text);
  if (!survival) return status;
  (void)std::fflush(stdout);
  tell("{}\n", survival->text);
  return status;
}

}  // namespace app
