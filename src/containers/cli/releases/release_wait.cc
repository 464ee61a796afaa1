#include "containers/cli/releases/release_wait.h"

#include <cstdio>
#include <set>
#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/tell.h"

namespace app {

std::vector<FlagSpec> release_flags() {
  return api_flags(
      with_waiting(kWaitsUnlessDetached, "the instances are up",
                   {{"timeout", "DURATION", "10m", "Maximum time to wait for the instances"}}));
}

void print_release_warnings(const ApiJson& response) {
  for (const std::string& warning : response.value("warnings", std::vector<std::string>())) {
    tell("{}\n", warning);
  }
}

core::Result<ApiJson> select_changed(const ApiJson& stack, std::uint64_t index,
                                     const InstanceFilter& is_selected) {
  if (stack.value("applied_index", std::uint64_t{0}) < index) {
    return core::fail(core::Errc::unavailable, "the node has not applied this change yet");
  }
  ApiJson selected = stack;
  for (const char* list : {"instances", "leaving"}) {
    selected[list] = ApiJson::array();
    for (const ApiJson& instance : stack[list]) {
      if (is_selected(instance.value("id", ""))) selected[list].push_back(instance);
    }
  }
  std::set<std::string> services;
  for (const ApiJson& instance : selected["instances"]) {
    services.insert(instance.value("service", ""));
  }
  selected["updates"] = ApiJson::array();
  for (const ApiJson& update : stack["updates"]) {
    const std::string phase = update.value("phase", "");
    const bool has_ended = phase == "completed" || phase == "rolled_back";
    const bool is_earlier = has_ended && update.value("since", index) < index;
    if (!is_earlier && services.contains(update.value("service", ""))) {
      selected["updates"].push_back(update);
    }
  }
  return selected;
}

InstanceWait wait_for_change(const std::string& stack, std::uint64_t index,
                             const InstanceFilter& is_selected,
                             std::chrono::steady_clock::time_point deadline) {
  InstanceWait wait;
  wait.target = "/v1/stacks/" + escaped(stack);
  wait.select = [index, is_selected](const ApiJson& response) {
    return select_changed(response, index, is_selected);
  };
  wait.version = index;
  wait.deadline = deadline;
  wait.timeout_message = "--timeout expired; the change continues in the background";
  return wait;
}

InstanceFilter instances_of_service(const std::string& service_id) {
  return [service_id](const std::string& id) { return id.substr(0, id.rfind('.')) == service_id; };
}

FlagSpec force_flag() {
  return without_variable(
      {"force", "", "", "Stop a running service even if its replacement fits on no node"});
}

core::Result<void> add_force(const Flags& flags, ApiJson& body) {
  TRY(const bool is_forced, flags.on("force"));
  if (is_forced) body["force"] = true;
  return {};
}

int show_with_survival(AdminCall& call, const ApiJson& response, const std::string& text) {
  const int status = call.show(response, text);
  if (!response.contains("survival")) return status;
  (void)std::fflush(stdout);
  tell("{}\n", json_field::text(response["survival"], "text"));
  return status;
}

}  // namespace app
