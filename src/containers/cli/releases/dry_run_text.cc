#include "containers/cli/releases/dry_run_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <vector>

#include "containers/cli/releases/volume_choices.h"
#include "containers/model/spec/short_list.h"

namespace app {
namespace {

// `--json` lists all of them.
constexpr std::size_t kMaxListedInstances = 5;

std::string instance_list_text(const api::Strings& ids) {
  return container::short_list(ids, kMaxListedInstances);
}

std::string instance_count_text(std::size_t count) {
  return fmt::format("{} instance{}", count, count == 1 ? "" : "s");
}

/// `stop-first, 1 at a time`.
std::string restart_pace_text(const api::ServiceForecast& service) {
  std::string text = service.order.value_or("").text;
  if (service.stop_first_reason) text += " because " + *service.stop_first_reason;
  if (service.restarts.size() == 1) return text;
  const std::uint64_t at_once = service.parallelism.value_or(0);
  return text + (at_once == 0 ? ", all at once" : fmt::format(", {} at a time", at_once));
}

/// The sources whose update restarts the service.
std::set<std::string> followed_sources_of(const api::DeployResult& response,
                                          const std::string& service) {
  std::set<std::string> sources;
  if (!response.outcomes) return sources;
  for (const api::VolumeOutcome& volume : response.outcomes->volumes) {
    if (volume.source_action.value_or("") != "follow" || volume.action == "new") continue;
    if (volume.services && std::ranges::count(*volume.services, service) > 0)
      sources.insert(volume.source);
  }
  return sources;
}

std::string service_forecast_text(const api::ServiceForecast& service,
                                  const std::set<std::string>& followed) {
  const std::string& action = service.action;
  const std::uint64_t before = service.instances_before;
  const std::uint64_t after = service.instances_after;
  if (action == "created") return "created, with " + instance_count_text(after);
  if (action == "removed") return "removed, with " + instance_count_text(before);
  const api::Strings& restarts = service.restarts;
  const api::Strings& failed = service.failed;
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
    } else if (service.unbuilt) {
      parts.emplace_back("restarts if its image changes");
    } else if (action == "updated") {
      parts.emplace_back("updated without a restart");
    }
  }
  if (!service.settings.empty()) {
    parts.push_back(fmt::format("changed: {}", fmt::join(service.settings, ", ")));
  }
  return parts.empty() ? "unchanged" : fmt::format("{}", fmt::join(parts, "; "));
}

}  // namespace

std::string dry_run_text(const api::DeployResult& response) {
  std::string text;
  if (response.refusal) {
    return fmt::format("{}the deploy would be refused: {}\ndry run: nothing was changed\n",
                       volume_plan_text(response.outcomes), *response.refusal);
  }
  if (!response.forecast.services) {
    text = fmt::format("change: {} (upgrade the node to see the effect on each service)\n",
                       response.change.value_or(""));
  } else {
    for (const api::ServiceForecast& service : *response.forecast.services) {
      text +=
          fmt::format("{}.{}: {}\n", response.name, service.name,
                      service_forecast_text(service, followed_sources_of(response, service.name)));
    }
  }
  return text + volume_plan_text(response.outcomes) + "dry run: nothing was changed\n";
}

}  // namespace app
