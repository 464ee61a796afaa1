#include "containers/service/api/deploy/volume_planning.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "containers/model/backup/volume_backup.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/volumes/volume_table.h"
#include "containers/service/task_group.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxVolumeChoices = 1000;

core::Result<container::Words> limited_choice(const api::Strings& names, const char* field) {
  if (names.size() <= kMaxVolumeChoices) return names;
  return core::fail(core::Errc::invalid, fmt::format("'{}' must be a list of at most {} volumes",
                                                     field, kMaxVolumeChoices));
}

core::Result<void> add_choices_and_sources(const api::Deploy& asked,
                                           container::VolumeRequest& request) {
  container::VolumeChoices& choices = request.choices;
  TRY(choices.new_volumes, limited_choice(asked.choices.new_volumes, "new_volumes"));
  TRY(choices.adopted, limited_choice(asked.choices.adopt_volumes, "adopt_volumes"));
  TRY(choices.foreign_writers,
      limited_choice(asked.choices.allow_foreign_writers, "allow_foreign_writers"));
  choices.stops_if_missing = asked.stop_if_volumes_missing;
  for (const auto& [name, file] : asked.files) {
    std::string source = container::compose::bind_source_in(name);
    if (!source.empty()) request.sent_sources.push_back(std::move(source));
  }
  return {};
}

/// The dry run of a restore plans a stack before the backup's volume rows are in the cluster.
core::Result<container::StatePtr> with_saved_volumes(container::StatePtr view,
                                                     const api::Deploy& asked) {
  if (!asked.saved_volumes) return view;
  const auto saved = container::read_saved_volumes(*asked.saved_volumes, "'saved_volumes'");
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

ports::Task<core::Result<container::VolumePlan>> plan_stack_volumes(
    const ApiCall& call, const api::Deploy& asked, container::VolumeRequest request) {
  CO_TRY_VOID(add_choices_and_sources(asked, request));
  // The view is older than the responses, so a row that has changed since makes the edit fail.
  CO_TRY(const container::StatePtr view, with_saved_volumes(call.service.view(), asked));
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

api::VolumeOutcomes outcomes_of(const container::VolumePlan& plan) {
  api::VolumeOutcomes outcomes{.volumes_changed = plan.changes_volumes};
  for (const container::VolumeOutcome& one : plan.outcomes) {
    outcomes.volumes.push_back({.name = one.name,
                                .action = name_of(one.action),
                                .location = unless_empty(one.location),
                                .text = one.text,
                                .source = one.source,
                                .target = one.target});
    if (one.source_action == container::SourceAction::none) continue;
    const bool follows = one.source_action == container::SourceAction::follow;
    outcomes.volumes.back().source_action = follows ? "follow" : "keep";
    outcomes.volumes.back().services.emplace(one.services.begin(), one.services.end());
  }
  return outcomes;
}

}  // namespace drivers
