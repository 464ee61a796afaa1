#include "containers/service/runtime/engine_steps.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/network/allocation.h"
#include "containers/model/reconcile/exits.h"
#include "containers/model/reconcile/file_mode.h"
#include "containers/model/schedule/image_needs.h"
#include "containers/model/secret/environment.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/files.h"
#include "containers/model/volumes/drive_volumes.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/runtime/networks/stack_networks.h"

namespace drivers {

using container::MountKind;
using core::Errc;
using core::Result;
using ports::Task;

Task<Result<void>> EngineSteps::carry_out(container::Step step) {
  return std::visit([this](auto& one) { return act(std::move(one)); }, step);
}

// ---- towards a container that runs -----------------------------------------------------------

Task<Result<void>> EngineSteps::act(container::PullImage step) {
  const container::StatePtr view = view_();
  const container::ServiceSpec* service = find_spec(*view, step.run.instance);
  if (service == nullptr) co_return Result<void>();
  container::ImageRequest request = image_request(*service);
  if (request.mode == container::PullMode::never) co_return Result<void>();
  const bool always = request.mode == container::PullMode::always;
  co_return co_await images_.pull(std::move(request.image), always);
}

Result<std::string> EngineSteps::text_of_file(const container::State& view, const std::string& name,
                                              const container::FileUse& use) const {
  const container::StackSpec& stack = view.stacks.at(name).spec;
  const container::FileKey kept = kept_file(stack, use);
  const bool is_kept = !kept.name.empty();
  if (!use.is_secret) {
    return is_kept ? view.files.at(kept).text : stack.configs.at(use.source).content;
  }
  auto text =
      is_kept ? ports_.secrets.open(container::place_of("", kept.name), view.files.at(kept).text)
              : ports_.secrets.open(container::place_of(name, use.source),
                                    stack.secrets.at(use.source).sealed);
  if (text) return text;
  return core::fail(text.error(),
                    fmt::format("cannot decrypt secret {}: {}", use.source, text.error().context));
}

/// The configs, secrets and resolv.conf of a container, in memory until it is removed. Returns
/// `place` with their paths.
Task<Result<ContainerPlace>> EngineSteps::put_files(container::StatePtr view, ContainerPlace place,
                                                    std::string image_user) {
  const container::InstanceKey instance = place.labels.run.instance;
  const container::ServiceSpec& service = *find_spec(*view, instance);
  const std::string& user = service.user.empty() ? image_user : service.user;
  std::vector<ports::MemoryFile> files;
  for (const container::FileUse& use : service.files) {
    CO_TRY(std::string text, text_of_file(*view, instance.stack, use));
    files.push_back({.content = std::move(text),
                     .uid = use.uid,
                     .gid = use.gid,
                     .mode = file_mode_for(use, user)});
  }
  const bool has_resolver = needs_resolv_conf(view->stacks.at(instance.stack).spec, service, place);
  if (has_resolver) {
    files.push_back({.content = resolv_conf(dns_server(place), service.engine, network_.resolver()),
                     .mode = 0644});
  }
  if (files.empty()) co_return place;
  CO_TRY(place.files, co_await ports_.memory.put(place.labels.start, std::move(files)));
  if (has_resolver) {
    place.resolv_conf = std::move(place.files.back());
    place.files.pop_back();
  }
  co_return place;
}

/// An engine makes a volume that it lacks: one that somebody else was to fill would be empty.
Task<Result<void>> EngineSteps::find_volumes(container::StackSpec stack,
                                             container::ServiceSpec service,
                                             std::string stack_name) {
  for (const container::Mount& mount : service.mounts) {
    const auto volume = stack.volumes.find(mount.source);
    const bool is_external = mount.kind == MountKind::volume && volume != stack.volumes.end() &&
                             volume->second.is_external;
    if (!is_external) continue;
    const std::string name = volume_name(stack, stack_name, mount.source);
    CO_TRY(const bool is_there, co_await ports_.engine.has_volume(name));
    if (is_there) continue;
    co_return core::fail(Errc::invalid,
                         fmt::format("the external volume {} does not exist on this node", name));
  }
  co_return Result<void>();
}

/// Returns `place` with the sources of the container's mounts.
Task<Result<ContainerPlace>> EngineSteps::provide_storage(container::StatePtr view,
                                                          ContainerPlace place,
                                                          container::Words image_volumes) {
  const container::Run run = place.labels.run;
  const container::ServiceSpec& service = *find_spec(*view, run.instance);
  const std::string& stack = run.instance.stack;
  CO_TRY_VOID(co_await find_volumes(view->stacks.at(stack).spec, service, stack));
  if (needs_drive_volumes(*view, run.instance, image_volumes)) {
    co_return core::fail(Errc::conflict, "the instance's volumes have changed");
  }
  const container::Words targets =
      instance_volume_targets(instance_spec(*view, run.instance), image_volumes);
  CO_TRY_VOID(co_await rows_.check(view, run, targets));
  CO_TRY(place.sources, co_await sources_.prepare(view, run, image_volumes));
  container::Texts recorded = recorded_instance_volumes(*view, run);
  CO_TRY(place.volumes, co_await volumes_.provide(run, view->instances.at(run.instance).arrived,
                                                  targets, std::move(recorded)));
  CO_TRY_VOID(co_await rows_.confirm(view, run, place.volumes));
  co_return place;
}

/// Does nothing if the step is outdated, which act() reports.
Task<Result<void>> EngineSteps::report_image_volumes(container::Run run) {
  const container::StatePtr view = view_();
  const container::ServiceSpec* service = find_spec(*view, run.instance);
  if (service == nullptr || !view->stacks.at(run.instance.stack).spec.has_failover_defaults()) {
    co_return Result<void>();
  }
  CO_TRY(const ports::ImageFacts image, co_await ports_.engine.inspect_image(image_of(*service)));
  if (!needs_drive_volumes(*view, run.instance, image.volumes)) co_return Result<void>();
  co_return co_await rows_.report_image_volumes(run, image.volumes);
}

Task<Result<void>> EngineSteps::act(container::MakeContainer step) {
  co_await removals_.await_pending();
  CO_TRY_VOID(co_await report_image_volumes(step.run));
  const container::StatePtr view = view_();
  const container::InstanceKey& instance = step.run.instance;
  const container::ServiceSpec* service = find_spec(*view, instance);
  const auto row = view->instances.find(instance);
  if (service == nullptr || row == view->instances.end()) {
    co_return core::fail(Errc::not_found, "the service was removed from the stack");
  }
  if (row->second.epoch != step.run.epoch || row->second.is_outdated ||
      row->second.node == core::NodeId{}) {
    co_return core::fail(Errc::conflict, "the instance was replaced");
  }
  const container::StackSpec& stack = view->stacks.at(instance.stack).spec;
  container::Words addressed;
  for (const auto& [name, address] : row->second.addresses) addressed.push_back(name);
  if (addressed != cluster_networks_of(stack, instance.stack, *service)) {
    co_return core::fail(Errc::conflict,
                         "the service's networks changed; the instance will be replaced");
  }

  ContainerPlace place;
  place.labels.cluster = cluster_;
  place.labels.run = step.run;
  place.labels.start = container::start_name(step.run, ports_.random.next());
  place.labels.restarts = step.restarts;
  place.labels.network_owner = step.network_owner;
  place.labels.has_compose_grace = stack.behavior().stop_grace_ms != 0 && !service->stop_grace_ms;
  CO_TRY(place.labels.networks,
         co_await ensure_networks(ports_.engine, removals_, view, instance, log_));
  CO_TRY_VOID(co_await network_.attach(step.run, row->second.addresses));
  for (const auto& [name, address] : row->second.addresses) {
    const container::NetworkRow& network = view->network.networks.at(name);
    place.endpoints[name] = {network.subnet, address, docker_network_name(name, network)};
  }
  CO_TRY(const ports::ImageFacts image, co_await ports_.engine.inspect_image(image_of(*service)));
  CO_TRY(place, co_await provide_storage(view, std::move(place), image.volumes));
  CO_TRY(container::Texts environment, environment_of(ports_.secrets, instance.stack, *service));
  const std::string start = place.labels.start;
  if (ports_.guard != nullptr) {
    // Before it is created: a start that a hung engine carries out later is covered, too (Q24).
    auto parent = co_await watch(start, step.run);
    const bool is_needed = !row->second.claims.empty();
    if (!parent && (is_needed || parent.error().code != Errc::unavailable)) {
      co_await forget(start);
      // Without the start's own name: what is told again and again must not differ.
      co_return core::fail(parent.error(), "this node's guard could not register the container");
    }
    if (parent) place.cgroup_parent = std::move(*parent);
  }
  made_.insert(start);
  const auto prepared = co_await put_files(view, std::move(place), image.user);
  if (!prepared) {
    co_await forget(start);
    co_return std::unexpected(prepared.error());
  }
  ports::ContainerConfig config =
      container_config(stack, instance_spec(*view, instance), *prepared);
  config.environment = std::move(environment);
  fill_placeholders(*view, step.run, config);
  const auto id = co_await create(std::move(config));
  if (id) co_return Result<void>();
  const bool may_be_there = id.error().code == Errc::unknown;
  if (!may_be_there) co_await forget(start);
  co_return std::unexpected(id.error());
}

Task<Result<std::string>> EngineSteps::create(ports::ContainerConfig config) {
  auto id = co_await ports_.engine.create(config);
  if (!id && id.error().cause == core::Cause::bind_source_missing) {
    id.error().context += "; restore or mount that path on this node, or create it to start empty";
  }
  if (id || id.error().code != Errc::conflict) co_return id;
  if (!co_await clear_name(config.name)) co_return id;
  co_return co_await ports_.engine.create(std::move(config));
}

/// This machine may have been in another cluster before, whose daemon is gone: what that left and
/// has ended gives way. The old container of a start-first update is renamed. False: it is
/// something else that has the name.
Task<bool> EngineSteps::clear_name(std::string name) {
  const auto all = co_await ports_.engine.list(container::kClusterLabel, std::string());
  if (!all) co_return false;
  for (const ports::ContainerSeen& seen : *all) {
    using State = ports::ContainerSeen::State;
    const bool has_ended = seen.state == State::exited || seen.state == State::dead;
    if (seen.name != name) continue;
    const container::RunLabels labels = container::from_labels(seen.labels);
    const bool is_ours = labels.cluster == cluster_;
    const container::StatePtr view = view_();
    const auto leaving = view->leaving.find(labels.run);
    if (is_ours && leaving != view->leaving.end() && leaving->second.overlaps) {
      std::string old_name = fmt::format("{}-old-{}", name, labels.run.epoch);
      const auto renamed = co_await ports_.engine.rename(seen.id, std::move(old_name));
      co_return renamed.has_value();
    }
    if (!has_ended || is_ours) continue;
    const auto removed = co_await ports_.engine.remove(seen.id);
    co_return removed.has_value();
  }
  co_return false;
}

/// Known before it is asked: a change of the settings meanwhile is not missed.
Task<Result<std::string>> EngineSteps::watch(std::string start, container::Run run) {
  const core::Time grace = grace_of(*view_(), run);
  guarded_[start] = {.run = std::move(run), .grace = grace};
  return ports_.guard->watch(std::move(start), grace);
}

bool EngineSteps::keeps_grace(const std::string& start, const Guarded& guarded) const {
  if (killed_.contains(start)) return true;
  return guarded.grace && *guarded.grace <= grace_of(*view_(), guarded.run);
}

bool EngineSteps::keeps_graces() const {
  return std::all_of(guarded_.begin(), guarded_.end(),
                     [this](const auto& entry) { return keeps_grace(entry.first, entry.second); });
}

Task<void> EngineSteps::renew_graces() {
  std::vector<std::string> starts;
  for (const auto& [start, guarded] : guarded_) starts.push_back(start);
  for (const std::string& start : starts) {
    const auto entry = guarded_.find(start);
    // Nobody's yet: the time that it has to stop is known once the engine has told whose it is.
    const bool is_known = entry != guarded_.end() && entry->second.run != container::Run();
    if (!is_known || keeps_grace(start, entry->second)) continue;
    const auto watched = co_await watch(start, entry->second.run);
    const auto known = guarded_.find(start);
    if (!watched && known != guarded_.end()) known->second.grace.reset();
  }
}

Task<Result<void>> EngineSteps::act(container::StartContainer step) {
  if (!step.rerun.empty()) co_await save_log(step.run, step.id);
  // A container that exits at once is listed as running while its cgroup is empty. Such moments of
  // several runs must not add up to a container that runs outside its cgroup.
  if (const auto known = guarded_.find(step.rerun); known != guarded_.end()) {
    known->second.astray_since.reset();
  }
  const auto started = co_await ports_.engine.start(step.id);
  if (step.rerun.empty()) co_return started;
  endings_.forget(step.id);
  reruns_[step.rerun] += 1;
  if (!started) failed_reruns_.insert(step.rerun);
  co_return started;
}

// ---- and away from it ------------------------------------------------------------------------

/// Rule Q09: the engine's stop, then the guard's kill, then it is not confirmed.
Task<Result<void>> EngineSteps::act(container::StopContainer step) {
  stopped_.insert(step.start);
  // The next process must not take this stop for a user's, if this one dies meanwhile.
  const container::StatePtr view = view_();
  if (keeps_manual_stops(*view, step.run.instance) && !view->leaving.contains(step.run)) {
    std::vector<ports::MemoryFile> mark(1);
    (void)co_await ports_.memory.put(step.start + kStopMark, std::move(mark));
  }
  const auto stopped = co_await ports_.engine.stop(step.id, std::string(), step.grace);
  if (!stopped) {
    const auto killed = co_await kill(step.start);
    if (!killed) {
      stuck_.insert(step.start);
      co_return core::fail(Errc::unknown,
                           fmt::format("cannot stop the container: {}; {}", stopped.error().context,
                                       killed.error().context));
    }
    killed_.insert(step.start);
  }
  stuck_.erase(step.start);
  container::RemoveContainer remove{.run = std::move(step.run),
                                    .id = std::move(step.id),
                                    .start = std::move(step.start),
                                    .networks = std::move(step.networks)};
  co_return co_await act(std::move(remove));
}

Task<Result<void>> EngineSteps::kill(std::string start) {
  if (ports_.guard == nullptr) co_return core::fail(Errc::unavailable, "this node has no guard");
  if (const auto known = guarded_.find(start); known != guarded_.end() && known->second.is_stray) {
    co_return core::fail(Errc::unknown, "the container runs outside the guard's cgroup");
  }
  co_return co_await ports_.guard->kill(std::move(start));
}

Task<Result<void>> EngineSteps::act(container::RemoveContainer step) {
  if (!killed_.contains(step.start)) co_await save_log(step.run, step.id);
  CO_TRY_VOID(co_await volumes_.adopt(step.id));
  CO_TRY_VOID(co_await ports_.engine.remove(step.id));
  co_await forget(step.start);
  // Others of the stack may use them still: the last one's removal works.
  for (const std::string& network : step.networks) {
    (void)co_await removals_.remove_if_unneeded(network);
  }
  co_return Result<void>();
}

Task<void> EngineSteps::forget(std::string start) {
  if (ports_.guard != nullptr) (void)co_await ports_.guard->release(start);
  (void)co_await ports_.memory.remove(start);
  if (stopped_.contains(start)) (void)co_await ports_.memory.remove(start + kStopMark);
  for (std::set<std::string>* names : {&made_, &stopped_, &killed_, &stuck_, &failed_reruns_}) {
    names->erase(start);
  }
  reruns_.erase(start);
  guarded_.erase(start);
}

}  // namespace drivers
