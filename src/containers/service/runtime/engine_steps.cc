#include "containers/service/runtime/engine_steps.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/network/allocation.h"
#include "containers/model/quorum/timing.h"
#include "containers/model/reconcile/file_mode.h"
#include "containers/model/schedule/image_needs.h"
#include "containers/model/secret/environment.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/files.h"
#include "containers/model/volumes/drive_volumes.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/runtime/stack_networks.h"

namespace drivers {

using container::Found;
using container::MountKind;
using core::Errc;
using core::Result;
using ports::Task;

/// After the name of a start: the owner of a file in memory that records this node's stop request.
constexpr const char* kStopMark = ".stopping";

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
    co_return tl::unexpected(prepared.error());
  }
  ports::ContainerConfig config =
      container_config(stack, instance_spec(*view, instance), *prepared);
  config.environment = std::move(environment);
  fill_placeholders(*view, step.run, config);
  const auto id = co_await create(std::move(config));
  if (id) co_return Result<void>();
  const bool may_be_there = id.error().code == Errc::unknown;
  if (!may_be_there) co_await forget(start);
  co_return tl::unexpected(id.error());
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
  const auto stack = view->stacks.find(step.run.instance.stack);
  if (stack != view->stacks.end() && stack->second.spec.behavior().keeps_manual_stops &&
      !view->leaving.contains(step.run)) {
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

// ---- what is there ---------------------------------------------------------------------------

void EngineSteps::note_guard(const std::vector<ports::FenceGuard::Watched>& watched) {
  has_asked_guard_ = true;
  for (const ports::FenceGuard::Watched& one : watched) {
    Guarded& known = guarded_.try_emplace(one.run).first->second;
    if (one.is_populated && !known.was_populated) has_stray_run_ = false;
    known.is_populated = one.is_populated;
    known.is_recovering = one.is_recovering;
    known.was_populated = known.was_populated || one.is_populated;
    known.is_doomed = known.is_doomed || one.is_killed;
    if (one.is_killed && !one.is_populated && !known.is_stray) killed_.insert(one.run);
  }
}

std::set<container::Run> EngineSteps::stuck_runs() const {
  std::set<container::Run> runs;
  for (const std::string& start : stuck_) {
    if (const auto run = container::run_of_start(start)) runs.insert(*run);
  }
  return runs;
}

bool EngineSteps::has_living_start() const {
  return std::any_of(guarded_.begin(), guarded_.end(),
                     [this](const auto& entry) { return !killed_.contains(entry.first); });
}

std::vector<std::string> EngineSteps::spared_starts(const std::set<container::Run>& of) const {
  std::vector<std::string> starts;
  if (of.empty()) return starts;
  for (const auto& [start, guarded] : guarded_) {
    const auto run = container::run_of_start(start);
    if (run && of.contains(*run) && !guarded.is_doomed) starts.push_back(start);
  }
  return starts;
}

void EngineSteps::look_for_strays(const std::vector<ports::FenceGuard::Watched>& watched,
                                  const std::vector<Found>& found) {
  const core::Time now = ports_.timers.now();
  std::set<std::string> empty;
  for (const ports::FenceGuard::Watched& one : watched) {
    if (!one.is_populated) empty.insert(one.run);
  }
  for (const Found& one : found) {
    const auto known = guarded_.find(one.start);
    if (!one.may_run() || !empty.contains(one.start) || known == guarded_.end()) continue;
    Guarded& guarded = known->second;
    if (guarded.was_populated) continue;
    if (!guarded.astray_since) guarded.astray_since = now;
    if (now - *guarded.astray_since >= container::kAstray) guarded.is_stray = true;
    has_stray_run_ = has_stray_run_ || guarded.is_stray;
  }
}

Task<void> EngineSteps::adopt(std::vector<Found> found) {
  std::vector<std::string> left;
  for (auto& [start, guarded] : guarded_) {
    if (guarded.grace || made_.contains(start)) continue;
    const auto is_its = [&start = start](const Found& one) { return one.start == start; };
    const auto its = std::find_if(found.begin(), found.end(), is_its);
    if (its == found.end()) {
      left.push_back(start);
    } else {
      guarded.run = its->run;
    }
  }
  for (const std::string& start : left) {
    const auto released = co_await ports_.guard->release(start);
    if (released) guarded_.erase(start);
  }
}

std::vector<container::GuardedStart> EngineSteps::starts(
    const std::vector<ports::FenceGuard::Watched>& watched, const std::vector<Found>& found) const {
  std::vector<container::GuardedStart> starts;
  std::set<std::string> elsewhere;  // They run, and the guard has never seen them do so.
  for (const Found& one : found) {
    const auto guarded = guarded_.find(one.start);
    const bool is_seen = guarded != guarded_.end() && guarded->second.was_populated;
    if (!one.may_run() || is_seen) continue;
    elsewhere.insert(one.start);
    starts.push_back({.start = one.start, .run = one.run, .may_run = true, .is_closed = true});
  }
  for (const ports::FenceGuard::Watched& one : watched) {
    const auto run = container::run_of_start(one.run);
    if (!run || elsewhere.contains(one.run)) continue;
    starts.push_back(
        {.start = one.run, .run = *run, .may_run = one.is_populated, .is_closed = one.is_killed});
  }
  return starts;
}

Task<void> EngineSteps::sweep_files(std::vector<Found> found) {
  if (has_swept_files_) co_return;
  const auto owners = co_await ports_.memory.owners();
  if (!owners) co_return;
  has_swept_files_ = true;
  for (const std::string& owner : *owners) {
    const auto is_its = [&owner](const Found& one) {
      return one.start == owner || one.start + kStopMark == owner;
    };
    const bool is_used = made_.contains(owner) || std::any_of(found.begin(), found.end(), is_its);
    if (is_used && owner.ends_with(kStopMark)) stopped_.insert(owner.substr(0, owner.rfind('.')));
    if (!is_used) (void)co_await ports_.memory.remove(owner);
  }
}

Found::Health EngineSteps::failing_health(const Found& found) const {
  const auto guarded = guarded_.find(found.start);
  if (guarded == guarded_.end() || !guarded->second.is_recovering) return Found::Health::unhealthy;
  const container::StatePtr view = view_();
  const auto row = view->instances.find(found.run.instance);
  // A run that is being replaced has no report, and may still be serving.
  if (row == view->instances.end() || row->second.seen.container != found.id) {
    return view->leaving.contains(found.run) ? Found::Health::healthy : Found::Health::starting;
  }
  switch (row->second.seen.state) {
    case container::RunState::running: return Found::Health::healthy;
    case container::RunState::unhealthy: return Found::Health::unhealthy;
    default: return Found::Health::starting;
  }
}

void EngineSteps::describe_end(Found& found) const {
  const ports::EndedBy by = endings_.cause(found.id);
  found.is_unguarded = has_asked_guard_ && !guarded_.contains(found.start);
  const bool is_ours = stopped_.contains(found.start) || found.is_dead || found.is_unguarded;
  found.is_stopped_by_user = !is_ours && by == ports::EndedBy::stop_request;
  found.was_stopped = is_ours || by == ports::EndedBy::engine || found.is_stopped_by_user;
  found.was_out_of_memory = by == ports::EndedBy::out_of_memory;
  found.is_uncertain = !is_ours && !endings_.is_certain(found.id);
}

Found EngineSteps::found(const ports::ContainerSeen& seen) const {
  using State = ports::ContainerSeen::State;
  using Health = ports::ContainerSeen::Health;
  container::RunLabels labels = container::from_labels(seen.labels);
  Found found;
  found.id = seen.id;
  found.run = std::move(labels.run);
  found.start = std::move(labels.start);
  found.networks = std::move(labels.networks);
  found.exit_code = seen.exit_code;
  found.ran_for = seen.ran_for;
  found.restarts = labels.restarts;
  found.network_owner = std::move(labels.network_owner);
  found.has_instance_volume = std::ranges::any_of(seen.volumes, [](const auto& volume) {
    return container::is_instance_volume(volume.second);
  });
  found.has_compose_grace = labels.has_compose_grace;
  if (listed_reruns_.contains(found.start)) found.reruns = listed_reruns_.at(found.start);
  found.is_dead = killed_.contains(found.start);
  if (const auto known = guarded_.find(found.start); known != guarded_.end()) {
    found.has_no_process = known->second.was_populated && !known->second.is_populated;
  }
  switch (seen.state) {
    case State::created:
      found.state = Found::State::created;
      found.was_stopped = !made_.contains(found.start);
      break;
    case State::running:
    case State::paused:
    case State::restarting: found.state = Found::State::running; break;
    case State::removing:
    case State::exited:
    case State::dead:
      found.state = Found::State::ended;
      describe_end(found);
      break;
  }
  // The engine may still carry out that request, so the container is removed like an unstarted one.
  if (found.state == Found::State::ended && failed_reruns_.contains(found.start)) {
    found.state = Found::State::created;
    found.was_stopped = true;
  }
  switch (seen.health) {
    case Health::none: found.health = Found::Health::none; break;
    case Health::starting: found.health = Found::Health::starting; break;
    case Health::healthy: found.health = Found::Health::healthy; break;
    case Health::unhealthy: found.health = failing_health(found); break;
  }
  return found;
}

}  // namespace drivers
