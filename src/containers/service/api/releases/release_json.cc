#include "containers/service/api/releases/release_json.h"

#include <algorithm>
#include <utility>

#include "containers/model/release/spec_changes.h"
#include "containers/model/release/versions.h"
#include "containers/model/rollout/rollout.h"

namespace drivers {
namespace {

ApiJson version_json(const container::StackVersion& version, bool is_current,
                     const container::Words& changes) {
  ApiJson images = ApiJson::object();
  for (const auto& [name, service] : version.spec.services) images[name] = service.image;
  const container::DeployCause& cause = version.cause;
  const bool restores = cause.restores != core::Index{};
  return ApiJson{{"version", core::raw(version.version)},
                 {"current", is_current},
                 {"deployed_at", time_json(version.deployed_ms)},
                 {"cause", name_of(cause.kind)},
                 {"restores", restores ? ApiJson(core::raw(cause.restores)) : ApiJson(nullptr)},
                 {"service", text_or_null(cause.service)},
                 {"images", std::move(images)},
                 {"changes", changes}};
}

}  // namespace

std::optional<ApiJson> history_json(const container::State& state, const std::string& stack,
                                    const container::SecretBox& secrets) {
  const auto found = state.stacks.find(stack);
  if (found == state.stacks.end()) return std::nullopt;
  const container::StackRow& row = found->second;
  const container::StackVersion current = current_version(row);
  ApiJson versions = ApiJson::array();
  const container::StackVersion* newer = &current;
  for (auto older = row.history.rbegin(); older != row.history.rend(); ++older) {
    versions.push_back(
        version_json(*newer, newer == &current, version_changes(secrets, stack, **older, *newer)));
    newer = &**older;
  }
  versions.push_back(version_json(*newer, newer == &current, {}));
  return ApiJson{{"name", stack}, {"versions", std::move(versions)}};
}

ApiJson instance_ids_json(const std::vector<container::InstanceKey>& instances) {
  ApiJson ids = ApiJson::array();
  for (const container::InstanceKey& key : instances) ids.push_back(text_of(key));
  return ids;
}

ApiJson forecast_json(const std::vector<container::ServiceForecast>& forecasts,
                      const container::Words& unbuilt) {
  ApiJson list = ApiJson::array();
  for (const container::ServiceForecast& forecast : forecasts) {
    const bool restarts = !forecast.restarts.empty();
    const char* order = forecast.is_start_first ? "start-first" : "stop-first";
    list.push_back(
        ApiJson{{"name", forecast.service},
                {"action", name_of(forecast.action)},
                {"instances_before", forecast.instances_before},
                {"instances_after", forecast.instances_after},
                {"settings", forecast.settings},
                {"restarts", instance_ids_json(forecast.restarts)},
                {"failed", instance_ids_json(forecast.retries)},
                {"order", text_or_null(restarts ? order : "")},
                {"stop_first_reason", text_or_null(restarts ? forecast.stop_first_reason : "")},
                {"parallelism", restarts ? ApiJson(forecast.at_once) : ApiJson(nullptr)},
                {"unbuilt", std::ranges::find(unbuilt, forecast.service) != unbuilt.end()}});
  }
  return list;
}

}  // namespace drivers
