#include "containers/service/volumes/local_volumes.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/secret/volume_options.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/volume_table.h"

namespace drivers {

using container::Storage;
using core::Result;
using ports::Task;

namespace {

// A deploy waits this long for a node that has just failed.
constexpr core::Time kSurveyTimeout = std::chrono::seconds(5);
constexpr core::Time kDiscoveryRetryPause = std::chrono::seconds(2);
// Keeps a response far below the size limit of requests between nodes.
constexpr std::size_t kMaxProjectContainers = 1000;

/// Empty unless the container belongs to a service of Compose or Swarm.
std::string project_service_of(const container::Texts& labels, const std::string& project) {
  const auto label = [&labels](const char* name) {
    return labels.contains(name) ? labels.at(name) : std::string();
  };
  if (labels.contains(container::kClusterLabel) || label("com.docker.compose.oneoff") == "True") {
    return "";
  }
  const std::string in_swarm = label("com.docker.swarm.service.name");
  return in_swarm.starts_with(project + "_") ? in_swarm.substr(project.size() + 1)
                                             : label("com.docker.compose.service");
}

}  // namespace

LocalVolumes::LocalVolumes(const ContainerNodePorts& ports, ContainerProposer& proposer,
                           NodeRequests& requests, Life life)
    : ports_(ports), proposer_(proposer), requests_(requests), life_(std::move(life)) {
  requests_.handle(this, &LocalVolumes::on_survey);
  requests_.handle(this, &LocalVolumes::on_project_survey);
}

Task<Result<container::ProjectContainers>> LocalVolumes::project_containers(core::NodeId node,
                                                                            std::string project) {
  return requests_.call(node, ProjectSurveyRequest{std::move(project)}, kSurveyTimeout);
}

Task<Result<container::ProjectContainers>> LocalVolumes::on_project_survey(
    ProjectSurveyRequest request) {
  const std::string& project = request.project;
  using SeenState = ports::ContainerSeen::State;
  CO_TRY(auto all, co_await ports_.engine.list(container::kComposeProjectLabel, project));
  CO_TRY(const auto tasks, co_await ports_.engine.list(container::kSwarmStackLabel, project));
  all.insert(all.end(), tasks.begin(), tasks.end());
  container::ProjectContainers found;
  std::vector<Storage> storages;
  for (const ports::ContainerSeen& seen : all) {
    container::ProjectContainer one{seen.name, project_service_of(seen.labels, project)};
    if (one.service.empty() || found.size() == kMaxProjectContainers) continue;
    one.is_running = seen.state == SeenState::running || seen.state == SeenState::paused ||
                     seen.state == SeenState::restarting;
    for (const auto& [target, name] : seen.volumes) {
      if (!container::is_anonymous_volume(name)) continue;
      one.anonymous[target] = name;
      storages.push_back({"", name});
    }
    found.push_back(std::move(one));
  }
  if (storages.empty()) co_return found;
  CO_TRY(const StorageStates states, co_await inspect_here(std::move(storages)));
  for (container::ProjectContainer& one : found) {
    std::erase_if(one.anonymous, [&states](const auto& volume) {
      return states.at(Storage{"", volume.second}).is_empty;
    });
  }
  co_return found;
}

Task<Result<StorageStates>> LocalVolumes::inspect(core::NodeId node,
                                                  std::vector<Storage> storages) {
  return requests_.call(node, VolumeSurveyRequest{std::move(storages)}, kSurveyTimeout);
}

Task<Result<StorageStates>> LocalVolumes::on_survey(VolumeSurveyRequest request) {
  CO_TRY(StorageStates states, co_await inspect_here(std::move(request.storages)));
  const bool is_readable = proposer_.view()->cluster.supports(container::feature::kComposeParity);
  if (!is_readable || ports_.volumes == nullptr) co_return states;
  for (auto& entry : states) {
    if (!entry.second.has_driver) continue;
    CO_TRY(const auto volume, co_await ports_.volumes->find(entry.first.path));
    if (!volume) continue;
    entry.second.driver = volume->driver;
    entry.second.sealed_options =
        seal_volume_options(ports_.secrets, entry.first.path, volume->driver_options);
  }
  co_return states;
}

Task<Result<StorageStates>> LocalVolumes::inspect_here(std::vector<Storage> storages) {
  if (ports_.data == nullptr) {
    co_return core::fail(core::Errc::unavailable, "the node cannot inspect volumes");
  }
  const container::StatePtr view = proposer_.view();
  const auto life = life_();
  const container::NodeRow* self = life ? find_node(*view, life->node) : nullptr;
  std::map<std::string, std::vector<Storage>> by_drive;
  for (Storage& storage : storages) {
    // The node's facts lack a drive whose mount has other storage.
    const bool is_usable = self != nullptr && self->facts.drives.contains(storage.drive);
    // A host path can be on a mount that hangs, which must not hide the other storages.
    const std::string part = storage.is_host_path() ? storage.path : storage.drive;
    if (storage.drive.empty() || is_usable) by_drive[part].push_back(std::move(storage));
  }
  StorageStates states;
  for (const auto& entry : by_drive) {
    auto found = co_await ports_.data->inspect(entry.second);
    if (!found && entry.first.empty()) co_return std::unexpected(found.error());
    for (std::size_t i = 0; found && i < found->size(); ++i) {
      states[entry.second[i]] = std::move((*found)[i]);
    }
  }
  co_return states;
}

Task<Result<bool>> LocalVolumes::has_lost(container::VolumeRow row) {
  if (row.storage.drive.empty()) {
    CO_TRY(const bool exists, co_await ports_.engine.has_volume(row.storage.path));
    if (!exists) co_return true;
    if (row.phase != container::VolumePhase::missing) {
      if (!row.is_labelled) co_return false;
      // A volume that Docker has created again has no labels.
      CO_TRY(const bool is_original, co_await has_labels(row.storage));
      if (is_original) co_return false;
    }
  }
  if (ports_.data == nullptr) co_return false;
  CO_TRY(const container::StorageState found, co_await ports_.data->inspect_files(row.storage));
  co_return has_lost_data(row, found);
}

Task<Result<bool>> LocalVolumes::has_labels(Storage storage) {
  if (!storage.drive.empty() || ports_.volumes == nullptr) co_return false;
  CO_TRY(const auto volume, co_await ports_.volumes->find(storage.path));
  co_return volume && !volume->labels.empty();
}

/// Returns `found` with the rows of the run whose Docker volumes are newly seen with labels.
Task<Result<container::VolumeRows>> LocalVolumes::add_labelled(container::StatePtr view,
                                                               container::Run run,
                                                               container::Words targets,
                                                               container::VolumeRows found) {
  container::VolumeRows open = found;
  for (const auto& entry : volumes_with_data(*view, run, targets)) {
    const container::VolumeRow& row = view->volumes.rows.at(entry.first);
    if (!row.is_labelled) open.emplace(entry.first, row);
  }
  for (auto& entry : open) {
    CO_TRY(entry.second.is_labelled, co_await has_labels(entry.second.storage));
    if (entry.second.is_labelled || found.contains(entry.first)) found[entry.first] = entry.second;
  }
  co_return found;
}

Task<Result<void>> LocalVolumes::check(container::StatePtr view, container::Run run,
                                       container::Words targets) {
  for (const auto& entry : volumes_with_data(*view, run, targets)) {
    const Storage& storage = entry.second;
    CO_TRY(const bool is_lost, co_await has_lost(view->volumes.rows.at(entry.first)));
    if (!is_lost) continue;
    co_return core::fail(
        core::Errc::invalid,
        fmt::format("volume {0} had data on {1}, but it is gone; restore it with `clouduler volume "
                    "import {0}`, or deploy with --new-volume {0} to start with an empty volume",
                    entry.first.name, location_text(entry.first, storage)));
  }
  co_return Result<void>();
}

Task<Result<void>> LocalVolumes::confirm(container::StatePtr view, container::Run run,
                                         container::Texts instance_volumes) {
  container::ReportVolumes command{.life = {},
                                   .seen = view->applied,
                                   .found = volumes_to_confirm(*view, run, instance_volumes),
                                   .run = run};
  // The stack's source may have changed since the placement, before or after the seeding.
  for (auto& entry : command.found) {
    std::string& recorded = entry.second.seed.digest;
    std::string deployed = deployed_seed(*view, entry.second.stack, entry.first.name);
    if (recorded.empty() || recorded == deployed || ports_.data == nullptr) continue;
    CO_TRY(const std::string seeded, co_await ports_.data->upload_digest(entry.second.storage));
    if (seeded != recorded) recorded = std::move(deployed);
  }
  container::Words targets;
  for (const auto& entry : instance_volumes) targets.push_back(entry.first);
  CO_TRY(command.found, co_await add_labelled(view, run, targets, command.found));
  if (command.found.empty()) co_return Result<void>();
  CO_TRY_VOID(co_await report(std::move(command)));
  const container::StatePtr after = proposer_.view();
  const auto row = after->instances.find(run.instance);
  const bool is_placed = row != after->instances.end() && row->second.node != core::NodeId{} &&
                         row->second.epoch == run.epoch;
  if (is_placed && volumes_to_confirm(*after, run, instance_volumes).empty()) {
    co_return Result<void>();
  }
  co_return core::fail(core::Errc::conflict, "the instance's volumes have changed");
}

Task<Result<void>> LocalVolumes::report_image_volumes(container::Run run, container::Words paths) {
  return report({.life = {}, .run = std::move(run), .image_volumes = std::move(paths)});
}

Task<Result<void>> LocalVolumes::report(container::ReportVolumes command) {
  const auto life = life_();
  if (!life) co_return core::fail(core::Errc::unavailable, "the node has not registered yet");
  command.life = *life;
  command.at_ms = ports_.timers.wall_now();
  container::Command proposal = std::move(command);
  const auto outcome = co_await proposer_.propose(std::move(proposal));
  if (outcome) co_return Result<void>();
  co_return core::fail(outcome.error(), "cannot record the volumes: " + outcome.error().context);
}

Task<Result<void>> LocalVolumes::report_unconfirmed() {
  const container::StatePtr view = proposer_.view();
  const core::NodeId self = life_()->node;
  container::ReportVolumes command{.life = {}, .seen = view->applied};
  const container::VolumeRows rows = unconfirmed_volumes(*view, self);
  std::vector<Storage> storages;
  for (const auto& entry : rows) storages.push_back(entry.second.storage);
  CO_TRY(const StorageStates states, co_await inspect_here(std::move(storages)));
  for (const auto& entry : rows) {
    const auto found = states.find(entry.second.storage);
    if (found != states.end() && confirms_row(entry.second, found->second)) {
      command.found.insert(entry);
    }
  }
  const std::string cluster = core::text_of(view->cluster.identity);
  CO_TRY(const auto labelled, co_await ports_.engine.volumes(container::kClusterLabel, cluster));
  command.found.merge(unrecorded_volumes(*view, self, labelled));
  if (command.found.empty()) co_return Result<void>();
  co_return co_await report(std::move(command));
}

Task<void> LocalVolumes::discover() {
  while (ports_.data != nullptr) {
    const container::StatePtr view = proposer_.view();
    if (!view->cluster.supports(container::feature::kVolumeRows)) {
      co_await proposer_.changed(view->applied);
      continue;
    }
    if (life_()) {
      const auto reported = co_await report_unconfirmed();
      if (reported) co_return;
    }
    co_await ports_.timers.sleep_until(ports_.timers.now() + kDiscoveryRetryPause);
  }
}

}  // namespace drivers
