#include "containers/cli/releases/dry_run_text.h"

#include <fmt/format.h>

#include <cstddef>
#include <set>
#include <vector>

#include "containers/cli/releases/volume_choices.h"
#include "containers/model/spec/short_list.h"

namespace app {
namespace {

// `--json` lists all of them.
constexpr std::size_t kMaxListedInstances = 5;

std::string instance_list_text(const ApiJson& ids) {
  return container::short_list(ids.get<std::vector<std::string>>(), kMaxListedInstances);
}

std::string instance_count_text(std::size_t count) {
  return fmt::format("{} instance{}", count, count == 1 ? "" : "s");
}

/// `stop-first, 1 at a time`.
std::string restart_pace_text(const ApiJson& service) {
  std::string text = service["order"].get<std::string>();
  if (const ApiJson& reason = service["stop_first_reason"]; reason.is_string()) {
    text += " because " + reason.get<std::string>();
  }
  if (service["restarts"].size() == 1) return text;
  const auto at_once = service["parallelism"].get<std::size_t>();
  return text + (at_once == 0 ? ", all at once" : fmt::format(", {} at a time", at_once));
}

/// The sources whose update restarts the service.
std::set<std::string> followed_sources_of(const ApiJson& response, const ApiJson& service) {
  std::set<std::string> sources;
  for (const ApiJson& volume : response.value("volumes", ApiJson::array())) {
    if (volume.value("source_action", "") != "follow" || volume["action"] == "new") continue;
    for (const ApiJson& name : volume.value("services", ApiJson::array())) {
      if (name == service["name"]) sources.insert(volume.value("source", ""));
    }
  }
  return sources;
}

std::string service_forecast_text(const ApiJson& service, const std::set<std::string>& followed) {
  const auto action = service["action"].get<std::string>();
  const auto before = service["instances_before"].get<std::size_t>();
  const auto after = service["instances_after"].get<std::size_t>();
  if (action == "created") return "created, with " + instance_count_text(after);
  if (action == "removed") return "removed, with " + instance_count_text(before);
  const ApiJson& restarts = service["restarts"];
  const ApiJson& failed = service["failed"];
  std::vector<std::string> parts;
  if (before != after) {
    parts.push_back(fmt::format("scaled from {} to {}", before, instance_count_text(after)));
  }
  if (restarts.size() > failed.size()) {
    parts.push_back(
        fmt::format("restarts {} ({})", instance_list_text(restarts), restart_pace_text(service)));
  } else {
    if (!failed.empty()) parts.push_back("retries the failed " + instance_list_text(failed));
    if (!followed.empty()) {
      parts.push_back(fmt::format("restarts to update {}", fmt::join(followed, ", ")));
    } else if (service.value("unbuilt", false)) {
      parts.emplace_back("restarts if its image changes");
    } else if (action == "updated") {
      parts.emplace_back("updated without a restart");
    }
  }
  if (const auto settings = service["settings"].get<std::vector<std::string>>();
      !settings.empty()) {
    parts.push_back(fmt::format("changed: {}", fmt::join(settings, ", ")));
  }
  return parts.empty() ? "unchanged" : fmt::format("{}", fmt::join(parts, "; "));
}

}  // namespace

std::string dry_run_text(const ApiJson& response) {
  const std::string stack = response.value("name", "");
  std::string text;
  if (response.contains("refusal")) {
    return fmt::format("{}the deploy would be refused: {}\ndry run: nothing was changed\n",
                       volume_plan_text(response), response.value("refusal", ""));
  }
  if (!response.contains("services")) {
    text = fmt::format("change: {} (upgrade the node to see the effect on each service)\n",
                       response.value("change", ""));
  } else {
    for (const ApiJson& service : response["services"]) {
      text += fmt::format("{}.{}: {}\n", stack, service.value("name", ""),
                          service_forecast_text(service, followed_sources_of(response, service)));
    }
  }
  return text + volume_plan_text(response) + "dry run: nothing was changed\n";
}

}  // namespace app
