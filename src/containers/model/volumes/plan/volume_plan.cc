#include "containers/model/volumes/plan/volume_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/compose/syntax/place.h"
#include "containers/model/volumes/plan/default_storage.h"
#include "containers/model/volumes/plan/host_paths.h"
#include "containers/model/volumes/plan/locate_volume.h"
#include "containers/model/volumes/plan/old_project.h"
#include "containers/model/volumes/plan/remote_readers.h"
#include "containers/model/volumes/plan/renamed_services.h"
#include "containers/model/volumes/plan/review_binds.h"
#include "containers/model/volumes/plan/review_driver.h"
#include "containers/model/volumes/plan/review_volume.h"
#include "containers/model/volumes/plan/shared_anonymous.h"
#include "containers/model/volumes/volume_groups.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_users.h"

namespace container {
namespace {

constexpr std::uint64_t kMaxListedReplicas = 100;  // Bounds the lines of one service.

std::set<std::string> running_volumes(const State& state, const std::string& stack) {
  std::set<std::string> names;
  for (const auto& [key, row] : stack_instances(state, stack)) {
    if (row.seen.state != RunState::running || row.is_outdated) continue;
    for (const VolumeUse& use : volumes_of(state, key)) names.insert(use.name);
  }
  return names;
}

/// The anonymous volumes that get their rows when their instances are placed.
void add_new_anonymous(PlanDraft& draft, const State& after) {
  const std::string& stack = draft.request.stack;
  for (const auto& [name, service] : draft.plan.spec.services) {
    if (service.is_global) continue;
    for (std::uint64_t slot = 1;
         slot <= std::min<std::uint64_t>(service.replicas, kMaxListedReplicas); ++slot) {
      const InstanceKey instance{stack, name, slot};
      for (const VolumeUse& use : volumes_of(after, instance)) {
        std::string address = address_of(instance, use.target);
        if (!use.name.empty() || draft.refusals.contains(address)) continue;
        draft.plan.outcomes.push_back(
            {.name = std::move(address), .action = VolumeAction::created, .text = "new and empty"});
      }
    }
  }
}

/// Users add a mount to keep an instance's data, and do not expect it to start empty.
void warn_of_covered(PlanDraft& draft, const State& after, const VolumeKey& key,
                     const VolumeRow& row) {
  if (row.target.empty() || row.users.empty()) return;
  for (const VolumeUse& use : volumes_of(after, row.users.front())) {
    if (use.target != row.target || use.name.empty() || !copies_of(after.volumes, use.name).empty())
      continue;
    draft.plan.warnings.push_back(fmt::format(
        "warning: {0} starts without its earlier data at {1}; to copy that into the new volume, "
        "run `clouduler volume export {2} | clouduler volume import {3} --yes`",
        text_of(row.users.front()), row.target, key.name, use.name));
  }
}

void add_left_behind(PlanDraft& draft, const State& after,
                     const std::vector<WantedVolume>& wanted) {
  const auto add = [&draft](const VolumeKey& key, const char* fate) {
    const VolumeRow& row = draft.state.volumes.rows.at(key);
    const std::string location = location_text(key, row.storage);
    draft.plan.outcomes.push_back({key.name, VolumeAction::left_behind, location,
                                   fmt::format("left behind on {}{}", location, fate),
                                   row.seed.source});
  };
  for (const VolumeKey& key : draft.plan.changes.retired) add(key, " as a retired copy");
  for (const VolumeOutcome& one : draft.passed_over) draft.plan.outcomes.push_back(one);
  for (const WantedVolume& old : deployed_volumes(draft.state, draft.request.stack)) {
    if (std::ranges::count(wanted, old.name, &WantedVolume::name) > 0) continue;
    for (const auto& [key, row] : copies_of(draft.state.volumes, old.name)) {
      if (row.phase == VolumePhase::expected && !row.is_inferred) continue;
      add(key, "");
      warn_of_covered(draft, after, key, row);
    }
  }
}

core::Result<void> check_choices(const PlanDraft& draft, const std::vector<WantedVolume>& wanted) {
  const VolumeChoices& choices = draft.request.choices;
  for (const Words* words : {&choices.new_volumes, &choices.adopted, &choices.foreign_writers}) {
    for (const std::string& word : *words) {
      if (draft.used_choices.contains(word)) continue;
      Words names;
      for (const WantedVolume& volume : wanted) names.push_back(volume.name);
      return core::fail(
          core::Errc::invalid,
          fmt::format("stack {} has no volume {}; {}", draft.request.stack, compose::shown(word),
                      names.empty() ? "omit the option"
                                    : fmt::format("use one of: {}", fmt::join(names, ", "))));
    }
  }
  return {};
}

core::Result<void> settle_refusals(PlanDraft& draft) {
  VolumePlan& plan = draft.plan;
  Words lines;
  for (const auto& [name, text] : draft.refusals) {
    lines.push_back(fmt::format("{} {} {}", name.starts_with('/') ? "path" : "volume", name, text));
  }
  if (lines.empty()) return {};
  if (!draft.request.choices.stops_if_missing) {
    plan.refusal = fmt::format("{}", fmt::join(lines, ".\n"));
    if (!draft.request.is_preview) return core::fail(core::Errc::conflict, plan.refusal);
    return {};
  }
  // A restore has no options for these decisions, so the user makes them at the start.
  for (const std::string& line : lines) plan.warnings.push_back("warning: " + line);
  plan.stops = true;
  return {};
}

}  // namespace

const char* name_of(VolumeAction action) {
  switch (action) {
    case VolumeAction::kept: return "kept";
    case VolumeAction::adopted: return "adopted";
    case VolumeAction::created: return "new";
    case VolumeAction::left_behind: return "left-behind";
    case VolumeAction::missing: return "missing";
  }
  return "unknown";
}

std::set<Storage> storages_to_survey(const State& state, const VolumeRequest& request) {
  const bool has_choices = request.choices != VolumeChoices();
  const std::set<std::string> running = running_volumes(state, request.stack);
  std::set<Storage> storages = host_paths_to_survey(state, request);
  auto wanted = wanted_volumes(state, request.stack, request.spec, request.folder);
  (void)choose_default_storage(state, request, wanted);
  for (const WantedVolume& volume : wanted) {
    const bool is_known = running.contains(volume.name) && !involves_driver(state, volume);
    if (is_known && !has_choices && !request.is_preview) continue;
    storages.insert(volume.declared.front());
    storages.insert(volume.elsewhere.begin(), volume.elsewhere.end());
    for (const auto& [key, row] : copies_of(state.volumes, volume.name)) {
      storages.insert(row.storage);
    }
  }
  // A renamed service may take over a volume that no node has confirmed since a restore.
  for (const auto& [key, row] : state.volumes.rows) {
    const bool is_of_instance = row.stack == request.stack && !row.target.empty();
    if (is_of_instance && row.phase == VolumePhase::missing) storages.insert(row.storage);
  }
  return storages;
}

bool may_replace_containers(const State& state, const VolumeRequest& request) {
  if (request.choices.stops_if_missing) return false;
  return std::ranges::any_of(request.spec.services, [&](const auto& service) {
    return find_spec(state, {request.stack, service.first, 1}) == nullptr;
  });
}

core::Result<VolumePlan> plan_volumes(const State& state, const VolumeRequest& request,
                                      const VolumeSurvey& survey) {
  PlanDraft draft{state, request, survey, {.spec = request.spec}};
  VolumePlan& plan = draft.plan;
  follow_renamed_services(draft);
  State after = state;
  edit_volumes(after.volumes, plan.changes, state.cluster.identity, next(state.applied));
  auto wanted = wanted_volumes(after, request.stack, request.spec, request.folder);
  plan.warnings = choose_default_storage(after, request, wanted);
  for (const WantedVolume& volume : wanted) locate_volume(draft, volume);

  after.volumes = state.volumes;
  edit_volumes(after.volumes, plan.changes, state.cluster.identity, next(state.applied));
  resolve_volumes(after.volumes, request.stack, plan.spec);
  StackSpec redirected = request.spec;
  resolve_volumes(after.volumes, request.stack, redirected);
  plan.needs_deploy = redirected.services != plan.spec.services;
  mark_system_paths(plan.spec);
  mark_remote_readers(draft);
  place_host_paths(draft);
  for (const auto& [instance, node] : plan.homes) after.homes[instance] = node;
  StackRow& planned = after.stacks[request.stack];
  planned.spec = plan.spec;
  derive_groups(after, request.stack);
  planned.follows_sources = planned.follows_sources || !state.stacks.contains(request.stack);
  planned.is_stopped = false;
  planned.stopped.assign(request.stopped.begin(), request.stopped.end());
  mark_driver_volumes(after, request.stack);
  for (const WantedVolume& volume : wanted) review_driver(draft, after, volume);
  check_shared_anonymous(draft, wanted);
  for (const WantedVolume& volume : wanted) {
    if (!draft.refusals.contains(volume.name)) review_volume(draft, after, volume);
  }
  for (const auto& [name, text] : find_separated_volumes(state, after, request.stack)) {
    const bool is_image = copies_of(after.volumes, name).front().second.kind == VolumeKind::image;
    draft.refusals.emplace(
        name, is_image ? fmt::format("{}, or pass --new-volume {}", text, name) : text);
  }
  check_old_project(draft, wanted);
  add_new_anonymous(draft, after);
  add_left_behind(draft, after, wanted);
  for (const WantedVolume& volume : wanted) review_bind(draft, after, volume);
  for (VolumeOutcome& outcome : plan.outcomes) {
    const auto copies = copies_of(state.volumes, outcome.name);
    if (!copies.empty()) outcome.target = copies.front().second.target;
  }
  TRY_VOID(check_choices(draft, wanted));
  TRY_VOID(settle_refusals(draft));
  plan.changes_volumes =
      !draft.origins.empty() || (!state.stacks.contains(request.stack) && !plan.outcomes.empty()) ||
      std::ranges::any_of(plan.outcomes, [](const VolumeOutcome& one) {
        return one.action != VolumeAction::kept || one.source_action != SourceAction::none;
      });
  plan.changes.seen = state.applied;
  return std::move(plan);
}

}  // namespace container
