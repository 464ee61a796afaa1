#include "containers/service/api/deploy/volume_planning.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "containers/model/backup/volume_backup.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/volumes/volume_table.h"
#include "containers/service/api/asked.h"
#include "containers/service/task_group.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxVolumeChoices = 1000;

core::Result<container::Words> volume_names_in(const ApiJson& asked, const char* field) {
  const ApiJson given = asked.value(field, ApiJson::array());
  if (is_text_list(given) && given.size() <= kMaxVolumeChoices) {
    return given.get<container::Words>();
  }
  return core::fail(core::Errc::invalid, fmt::format("'{}' must be a list of at most {} volumes",
                                                     field, kMaxVolumeChoices));
}

/// The dry run of a restore plans a stack before the backup's volume rows are in the cluster.
core::Result<container::StatePtr> with_saved_volumes(container::StatePtr view,
                                                     const ApiJson& asked) {
  if (!asked.contains("saved_volumes")) return view;
  const auto saved = container::read_volumes_object(asked.at("saved_volumes"), "'saved_volumes'");
  if (!saved) return core::fail(core::Errc::invalid, saved.error().context);
  auto restored = std::make_shared<container::State>(*view);
  edit_volumes(restored->volumes, plan_volume_restore(*view, *saved), view->cluster.identity,
               view->applied);
  return restored;
}

/// Returns the responses of those `nodes` that respond, by name.
template <class Response, class Ask>
ports::Task<std::map<std::string, Response>> survey_nodes(const ApiCall& call,
                                                          std::map<std::string, core::NodeId> nodes,
                                                          Ask ask) {
  TaskGroup<std::string, core::Result<Response>> requests(call.logic);
  for (const auto& [name, id] : nodes) requests.start(name, ask(id));
  auto results = co_await requests.results();
  std::map<std::string, Response> responses;
  for (auto& [name, result] : results) {
    if (result) responses[name] = std::move(*result);
  }
  co_return responses;
}

}  // namespace

core::Result<container::VolumeChoices> read_volume_choices(const ApiJson& asked) {
  container::VolumeChoices choices;
  TRY(choices.new_volumes, volume_names_in(asked, "new_volumes"));
  TRY(choices.adopted, volume_names_in(asked, "adopt_volumes"));
  TRY(choices.foreign_writers, volume_names_in(asked, "allow_foreign_writers"));
  TRY(choices.stops_if_missing, flag_in(asked, "stop_if_volumes_missing", false));
  return choices;
}

container::Words sent_bind_sources(const ApiJson& asked) {
  container::Words sources;
  const auto files = asked.find("files");
  if (files == asked.end() || !files->is_object()) return sources;
  for (const auto& file : files->items()) {
    std::string source = container::compose::bind_source_in(file.key());
    if (!source.empty()) sources.push_back(std::move(source));
  }
  return sources;
}

ports::Task<core::Result<container::VolumePlan>> plan_stack_volumes(
    const ApiCall& call, container::VolumeRequest request) {
  // The view is older than the responses, so a row that has changed since makes the edit fail.
  CO_TRY(const container::StatePtr view, with_saved_volumes(call.service.view(), call.body));
  if (!view->cluster.supports(container::feature::kVolumeRows)) {
    request.choices.stops_if_missing = false;
    if (request.choices != container::VolumeChoices()) {
      CO_TRY_VOID(view->cluster.require(container::feature::kVolumeRows));
    }
    co_return container::VolumePlan{.spec = std::move(request.spec)};
  }
  const auto self = view->nodes.find(call.service.status().self);
  if (self != view->nodes.end()) request.receiver = self->second.name;
  const std::set<container::Storage> wanted = storages_to_survey(*view, request);
  const std::vector<container::Storage> storages(wanted.begin(), wanted.end());
  std::map<std::string, core::NodeId> nodes;
  for (const auto& [id, node] : view->nodes) {
    if (node.is_reachable && node.facts.has_engine) nodes[node.name] = id;
  }
  container::VolumeSurvey survey;
  if (!storages.empty()) {
    const auto inspect = [&](core::NodeId id) {
      return call.service.inspect_volumes(id, storages);
    };
    survey = co_await survey_nodes<StorageStates>(call, nodes, inspect);
    // A node that has just failed delays the deploy only once.
    std::erase_if(nodes, [&survey](const auto& node) { return !survey.contains(node.first); });
  }
  if (may_replace_containers(*view, request)) {
    const auto list = [&](core::NodeId id) {
      return call.service.project_containers(id, request.stack);
    };
    request.old_containers = co_await survey_nodes<container::ProjectContainers>(call, nodes, list);
  }
  co_return plan_volumes(*view, request, survey);
}

ApiJson volume_plan_json(const container::VolumePlan& plan) {
  ApiJson volumes = ApiJson::array();
  for (const container::VolumeOutcome& one : plan.outcomes) {
    volumes.push_back(
        ApiJson{{"name", one.name},
                {"action", name_of(one.action)},
                {"location", one.location.empty() ? ApiJson() : ApiJson(one.location)},
                {"text", one.text}});
    if (!one.source.empty()) volumes.back()["source"] = one.source;
    if (!one.target.empty()) volumes.back()["target"] = one.target;
    if (one.source_action == container::SourceAction::none) continue;
    const bool follows = one.source_action == container::SourceAction::follow;
    volumes.back()["source_action"] = follows ? "follow" : "keep";
    volumes.back()["services"] = one.services;
  }
  return ApiJson{{"volumes", std::move(volumes)}, {"volumes_changed", plan.changes_volumes}};
}

}  // namespace drivers
