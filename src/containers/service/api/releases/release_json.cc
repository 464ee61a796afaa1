#include "containers/service/api/releases/release_json.h"

#include <algorithm>
#include <utility>

#include "containers/model/release/spec_changes.h"
#include "containers/model/release/versions.h"
#include "containers/model/rollout/rollout.h"
#include "containers/service/api/names.h"

namespace drivers {
namespace {

api::StackVersion version_message(const container::StackVersion& version, bool is_current,
                                  container::Words changes) {
  container::Texts images;
  for (const auto& [name, service] : version.spec.services) images[name] = service.image;
  const container::DeployCause& cause = version.cause;
  const bool restores = cause.restores != core::Index{};
  return {.version = core::raw(version.version),
          .current = is_current,
          .deployed_at = time_text(version.deployed_ms),
          .cause = name_of(cause.kind),
          .restores = restores ? std::optional(core::raw(cause.restores)) : std::nullopt,
          .service = unless_empty(cause.service),
          .images = std::move(images),
          .changes = std::move(changes)};
}

}  // namespace

core::Result<api::StackHistory> show_stack_history(const ApiMoment& now, const ApiCall& call) {
  const auto found = now.view->stacks.find(call.name);
  if (found == now.view->stacks.end()) return no_such("stack", call.name);
  const container::StackRow& row = found->second;
  const container::StackVersion current = current_version(row);
  api::StackHistory history{.name = call.name};
  const container::StackVersion* newer = &current;
  for (auto older = row.history.rbegin(); older != row.history.rend(); ++older) {
    history.versions.push_back(
        version_message(*newer, newer == &current,
                        version_changes(call.options.secrets, call.name, **older, *newer)));
    newer = &**older;
  }
  history.versions.push_back(version_message(*newer, newer == &current, {}));
  return history;
}

api::Strings instance_ids(const std::vector<container::InstanceKey>& instances) {
  api::Strings ids;
  for (const container::InstanceKey& key : instances) ids.push_back(text_of(key));
  return ids;
}

std::vector<api::ServiceForecast> service_forecasts(
    const std::vector<container::ServiceForecast>& forecasts, const container::Words& unbuilt) {
  std::vector<api::ServiceForecast> list;
  for (const container::ServiceForecast& forecast : forecasts) {
    list.push_back({.name = forecast.service,
                    .action = name_of(forecast.action),
                    .instances_before = forecast.instances_before,
                    .instances_after = forecast.instances_after,
                    .settings = forecast.settings,
                    .restarts = instance_ids(forecast.restarts),
                    .failed = instance_ids(forecast.retries),
                    .order = std::nullopt,
                    .stop_first_reason = std::nullopt,
                    .parallelism = std::nullopt,
                    .unbuilt = std::ranges::find(unbuilt, forecast.service) != unbuilt.end()});
    if (forecast.restarts.empty()) continue;
    list.back().order.emplace(forecast.is_start_first ? "start-first" : "stop-first");
    list.back().stop_first_reason = unless_empty(forecast.stop_first_reason);
    list.back().parallelism = forecast.at_once;
  }
  return list;
}

}  // namespace drivers
