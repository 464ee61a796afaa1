#include "containers/model/volume_jobs/job_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "containers/model/apply/apply.h"
#include "containers/model/apply/check_stack.h"
#include "containers/model/placement/runs.h"
#include "containers/model/schedule/drain.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volume_jobs/destinations.h"
#include "containers/model/volume_jobs/job_status.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/volume_groups.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

using JobKind = VolumeJob::Kind;

template <class... Values>
std::unexpected<core::Error> refuse_job(fmt::format_string<Values...> text, Values&&... values) {
  return core::fail(core::Errc::conflict, fmt::format(text, std::forward<Values>(values)...));
}

/// The remedy for an unknown name, which may be the source of a relative bind.
std::string volume_name_hint(const State& state, const std::string& word) {
  std::set<std::string> names;
  for (const auto& [key, row] : state.volumes.rows) {
    if (!row.is_retired() && is_bind_source(word, key.name)) names.insert(key.name);
  }
  if (names.empty()) return "see `clouduler volume ls`";
  return fmt::format("use the name of that bind's volume: {}", fmt::join(names, " or "));
}

core::Result<void> check_job_capacity(const State& state) {
  const auto running = std::ranges::count_if(
      state.volume_jobs, [](const auto& entry) { return entry.second.is_running(); });
  if (static_cast<std::size_t>(running) >= kMaxRunningVolumeJobs) {
    return refuse_job("{} volume jobs are running already; see `clouduler volume jobs`", running);
  }
  return {};
}

core::Result<void> check_job_phase(const State& state, const VolumeKey& key, JobKind kind) {
  for (const auto& [other, copy] : copies_of(state.volumes, key.name)) {
    if (copy.job == core::Index{}) continue;
    return refuse_job("volume {} is in use by job {}; wait, or run `clouduler volume cancel {}`",
                      key.name, core::raw(copy.job), core::raw(copy.job));
  }
  const VolumePhase phase = state.volumes.rows.at(key).phase;
  if (phase == VolumePhase::staged || phase == VolumePhase::retiring) {
    return refuse_job("the data of volume {} is being renamed; retry later", key.name);
  }
  if (phase == VolumePhase::deleting) {
    return refuse_job("volume {} is being deleted; repeat `clouduler volume rm` first", key.name);
  }
  if (phase == VolumePhase::retired && kind != JobKind::export_archive) {
    return refuse_job("volume {} is a retired copy; export it, and import the archive", key.name);
  }
  // A restored row is missing until a deploy succeeds, so the job asks its node for the data.
  const bool has_node = key.node.empty() || member_named(state, key.node) != core::NodeId{};
  if (phase == VolumePhase::missing && !has_node && kind != JobKind::import_archive) {
    return refuse_job("no node has the data of volume {}; fill it with `clouduler volume import`",
                      key.name);
  }
  if (phase == VolumePhase::expected && kind != JobKind::import_archive) {
    return refuse_job("volume {} has no data yet, because no container has used it", key.name);
  }
  return {};
}

/// The writers of a drive path that contains the storage, or is inside it, would not be stopped.
core::Result<void> check_not_nested(const State& state, const VolumeKey& key,
                                    const Storage& storage) {
  if (storage.drive.empty()) return {};
  for (const auto& [other, row] : state.volumes.rows) {
    if (other.name == key.name || other.node != key.node) continue;
    if (!overlaps({row.storage.drive, row.storage.path}, {storage.drive, storage.path})) continue;
    return refuse_job(
        "{} overlaps volume {} at {}; {}", address_of(storage), other.name, address_of(row.storage),
        state.volumes.rows.contains(key) && state.volumes.rows.at(key).storage == storage
            ? "only `volume export --live` can copy it"
            : "choose another path");
  }
  return {};
}

core::Result<void> check_transfer(const State& state, const VolumeTransfer& one) {
  const VolumeKey to = destination_of(one);
  if (is_being_retired(state.volumes, to, one.to)) {
    return refuse_job("the old copy of volume {} on {} is being renamed; retry later", to.name,
                      location_text(to, one.to));
  }
  if (const std::string why = find_destination_conflict(state, one); !why.empty()) {
    return refuse_job("volume {} cannot go to {}: {}", to.name, location_text(to, one.to), why);
  }
  const Storage& from = one.is_new ? one.to : state.volumes.rows.at(one.volume).storage;
  if (from.path.empty() || one.to.path.empty()) {
    return refuse_job("volume {} is a whole drive, which cannot be moved or replaced", to.name);
  }
  TRY_VOID(check_not_nested(state, one.volume, from));
  if (one.to == from) return check_not_nested(state, to, one.to);
  if (overlaps({from.drive, from.path}, {one.to.drive, one.to.path})) {
    return refuse_job("volume {} at {} cannot move to the overlapping path {}", to.name,
                      address_of(from), address_of(one.to));
  }
  return check_not_nested(state, to, one.to);
}

/// Refuses the moves that the forecast cannot judge, because they would leave a user with other
/// data instead of leaving it without a node.
core::Result<void> check_user_can_follow(const State& state, const VolumeTransfer& one,
                                         const InstanceKey& user) {
  const ServiceSpec& service = *find_spec(state, user);
  if (service.runs_once) return {};
  const VolumeRow& row = state.volumes.rows.at(one.volume);
  const std::string name = user.stack + "." + user.service;
  const bool has_replicas = service.is_global || service.replicas > 1 || user.slot > 1;
  const bool has_own_mounts = state.stacks.at(user.stack).spec.has_failover_defaults() &&
                              !service.is_global && one.to_node.empty();
  if (!row.target.empty() && !one.to.drive.empty() && has_replicas && !has_own_mounts) {
    return refuse_job("each instance of {} has its own volume at {}, so none can move to a drive",
                      name, row.target);
  }
  if (one.to_node.empty() || one.to_node == one.volume.node) return {};
  if (service.is_global) {
    return refuse_job("volume {} cannot move to node {}: the global service {} uses it",
                      one.volume.name, one.to_node, name);
  }
  if (allows_node(state, service, one.to_node)) return {};
  return refuse_job("volume {} cannot move to node {}: the constraints of {} exclude that node",
                    one.volume.name, one.to_node, name);
}

/// Adds the volumes that keep the transfer's users away from its destination.
core::Result<void> add_companions(const State& state, const VolumeTransfer& one, VolumeJob& job) {
  for (const auto& [member, pin] : pins_against(state, one)) {
    if (pin.volume.name.empty()) {
      return refuse_job("{} cannot move to node {}: it writes to a host path of its present node",
                        text_of(member), one.to_node);
    }
    if (std::ranges::count(job.transfers, pin.volume, &VolumeTransfer::volume) > 0) continue;
    job.transfers.push_back(transfer_to_node(state, pin.volume, one.to_node));
  }
  return {};
}

/// An import moves no other volume, so it must choose the node that has them.
core::Result<void> check_import_joins_group(const State& state, const VolumeTransfer& one) {
  for (const auto& [member, pin] : pins_against(state, one)) {
    if (pin.may_fail_over || !state.nodes.contains(pin.node)) continue;
    const auto row = state.volumes.rows.find(pin.volume);
    const bool is_empty =
        row != state.volumes.rows.end() && row->second.job == core::Index{} &&
        (row->second.phase == VolumePhase::missing || row->second.phase == VolumePhase::expected);
    if (is_empty) continue;
    return refuse_job(
        "volume {0} cannot go to node {1}, because {2} has data on node {3}; import it with --node "
        "{3}",
        one.volume.name, one.to_node, text_of(member), state.nodes.at(pin.node).name);
  }
  return {};
}

/// Returns the state after the job, when the scheduler has nothing left to do.
core::Result<State> forecast_job(State after, VolumeJob job) {
  if (after.lead.index == core::Index{}) after.lead.index = after.applied;
  job.token = "forecast";
  const auto run = [&after](const Command& command) {
    const cmdlog::Outcome outcome = apply(after, command);
    after.applied = next(after.applied);
    return outcome.holds();
  };
  const EndVolumeJob end{next(after.applied), !job.only_reads()};
  const bool has_begun = run(BeginVolumeJob{job, after.applied});
  while (!after.leaving.empty()) forget(after, after.leaving.begin());
  if (!has_begun || !run(end)) {
    return refuse_job("volume {} is in transition; retry later", job.transfers[0].volume.name);
  }
  schedule_until_settled(after);
  return after;
}

/// A completed job has no claim, so only the next deploy would notice it as a second writer.
core::Result<void> check_stack_stays_deployable(const State& before, const State& after,
                                                const std::string& stack,
                                                const VolumeTransfer& first) {
  const auto checked = check_writers(after, stack, after.stacks.at(stack).spec);
  if (checked || !check_writers(before, stack, before.stacks.at(stack).spec)) return {};
  return refuse_job("volume {} cannot move to {}, because stack {} could not be deployed again: {}",
                    first.volume.name, location_text(destination_of(first), first.to), stack,
                    checked.error().context);
}

/// Users that run now must run again. After a move to a node, all users must be able to run there.
core::Result<void> check_users_restart(const State& state, const VolumeJob& job) {
  State before = state;
  std::map<InstanceKey, std::string> nodes;
  for (const VolumeTransfer& one : job.transfers) {
    for (const InstanceKey& user : instances_using(state, one.volume)) {
      const bool is_pinned = job.kind == JobKind::move && !one.to_node.empty();
      const bool is_placed = state.instances.at(user).node != core::NodeId{};
      const bool starts_later =
          job.kind == JobKind::move && is_stopped(state.stacks.at(user.stack), user.service);
      if ((!is_pinned && !is_placed && !starts_later) || find_spec(state, user)->runs_once)
        continue;
      nodes[user] = one.to_node;
      before.stacks.at(user.stack).is_stopped = false;
      std::erase(before.stacks.at(user.stack).stopped, user.service);
    }
  }
  TRY(const State after, forecast_job(std::move(before), job));
  const VolumeTransfer& first = job.transfers.front();
  for (const auto& [user, node] : nodes) {
    const core::NodeId placed = after.instances.at(user).node;
    if (placed != core::NodeId{} && (node.empty() || after.nodes.at(placed).name == node)) continue;
    // Another job, which ends by itself, holds the instance back.
    if (!find_hold(after, user).empty()) continue;
    const std::string why =
        placed == core::NodeId{} ? explain(after, user) : "the node cannot take the instance";
    return refuse_job("{} could not run after the {} of volume {} ({}): {}", text_of(user),
                      name_of(job.kind), first.volume.name,
                      location_text(destination_of(first), first.to), why);
  }
  if (job.kind != JobKind::move || first.to.drive.empty()) return {};
  std::set<std::string> stacks;
  for (const InstanceKey& user : current_users(state, first.volume)) {
    if (!find_spec(state, user)->runs_once) stacks.insert(user.stack);
  }
  for (const std::string& stack : stacks) {
    TRY_VOID(check_stack_stays_deployable(state, after, stack, first));
  }
  return {};
}

core::Result<VolumeJob> finish_job_plan(const State& state, VolumeJob job) {
  const VolumeTransfer& first = job.transfers.front();
  const std::string preferred = job.worker.empty() ? first.volume.node : job.worker;
  job.worker = choose_node(state, destination_of(first), first.to, preferred);
  if (const std::string problem = find_job_problem(state, job); !problem.empty()) {
    return refuse_job("cannot {} volume {}: {}", name_of(job.kind), first.volume.name, problem);
  }
  if (job.is_live) return job;
  for (const VolumeTransfer& one : job.transfers) {
    const auto run = find_one_off_user(state, one.volume);
    if (!run) continue;
    return refuse_job(
        "a one-off run of {} uses volume {}; wait until it ends, or stop it with `clouduler stack "
        "rm {}`",
        state.stacks.at(run->stack).cause.service, one.volume.name, run->stack);
  }
  TRY_VOID(check_users_restart(state, job));
  return job;
}

core::Result<VolumeJob> plan_transfers(const State& state, const VolumeTransfer& first) {
  VolumeJob job{.kind = JobKind::move, .transfers = {first}};
  for (std::size_t i = 0; i < job.transfers.size(); ++i) {
    const VolumeTransfer one = job.transfers[i];
    if (is_driver_volume(state, one.volume)) {
      return refuse_job(
          "volume {} has a driver or driver options and cannot be fenced, so it must stay on node "
          "{}; copy its files with the tools of that storage",
          one.volume.name, one.volume.node);
    }
    TRY_VOID(check_job_phase(state, one.volume, job.kind));
    TRY_VOID(check_transfer(state, one));
    for (const InstanceKey& user : current_users(state, one.volume)) {
      TRY_VOID(check_user_can_follow(state, one, user));
    }
    TRY_VOID(add_companions(state, one, job));
    if (job.transfers.size() > kMaxVolumeTransfers) {
      return refuse_job("more than {} volumes would have to move together with volume {}",
                        kMaxVolumeTransfers, first.volume.name);
    }
  }
  return finish_job_plan(state, std::move(job));
}

core::Result<VolumeJob> plan_move_job(const State& state, VolumeJobRequest request) {
  // The volume may have moved there together with another one.
  const std::string name = volume_at(state.volumes, request.volume);
  const auto copies = copies_of(state.volumes, name);
  if (std::ranges::distance(copies) == 1 && !request.to.empty() &&
      copies.front().first.node == request.to) {
    request.node.clear();
  }
  TRY(const VolumeKey key, select_copy(state, request));
  TRY_VOID(check_job_phase(state, key, request.kind));
  TRY(const std::vector<VolumeTransfer> candidates, candidate_transfers(state, key, request.to));
  const VolumeTransfer& best = candidates.front();
  if (best.to_node == key.node && best.to == state.volumes.rows.at(key).storage) return VolumeJob();
  core::Result<VolumeJob> plan = plan_transfers(state, best);
  for (std::size_t i = 1; !plan && i < candidates.size(); ++i) {
    if (auto other = plan_transfers(state, candidates[i])) return other;
  }
  return plan;
}

/// Returns the row of a volume that does not exist yet.
core::Result<VolumeTransfer> new_volume_transfer(const State& state,
                                                 const VolumeJobRequest& request) {
  TRY(const Storage storage, parse_storage(request.volume));
  const std::string name = address_of(storage);
  if (is_retired_name(name)) {
    return core::fail(core::Errc::invalid,
                      fmt::format("volume name '{}' must not contain '.retired-'", name));
  }
  std::string node = request.node;
  if (node.empty() && state.nodes.size() == 1) node = state.nodes.begin()->second.name;
  const VolumeKey key = copy_on(state, name, storage, node);
  if (node.empty() && !state.drive_ids.contains(storage.drive)) {
    return refuse_job("volume {} does not exist; to create it, select its node with --node", name);
  }
  return VolumeTransfer{.volume = key, .to_node = key.node, .to = storage, .is_new = true};
}

/// A volume without data can be filled on another node than its row names.
core::Result<VolumeTransfer> import_transfer(const State& state, VolumeJobRequest request) {
  if (const auto storage = parse_storage(request.volume)) request.volume = address_of(*storage);
  const auto copies = copies_of(state.volumes, volume_at(state.volumes, request.volume));
  if (copies.empty()) return new_volume_transfer(state, request);
  Words without_data;
  for (const auto& [copy, row] : copies) {
    const bool has_no_data =
        row.phase == VolumePhase::missing || row.phase == VolumePhase::expected;
    if (has_no_data && !copy.node.empty()) without_data.push_back(copy.node);
  }
  const bool relocates = without_data.size() == 1 && !request.node.empty() &&
                         !state.volumes.rows.contains({copies.front().first.name, request.node});
  const std::string node = relocates ? std::exchange(request.node, without_data.front()) : "";
  TRY(const VolumeKey key, select_copy(state, request));
  TRY_VOID(check_job_phase(state, key, request.kind));
  VolumeTransfer one{key, relocates ? node : key.node, state.volumes.rows.at(key).storage};
  if (awaits_stream(state, key)) {
    const std::string digest = deployed_seed(state, state.volumes.rows.at(key).stack, key.name);
    if (is_streamed_seed(digest)) one.seed.digest = digest;
  }
  if (!relocates && !key.node.empty() && member_named(state, key.node) == core::NodeId{}) {
    return refuse_job(
        "node {} is not a member any more; select the new node of volume {} with --node", key.node,
        key.name);
  }
  for (const InstanceKey& user : current_users(state, key)) {
    TRY_VOID(check_user_can_follow(state, one, user));
  }
  if (one.to_node != key.node) TRY_VOID(check_import_joins_group(state, one));
  return one;
}

}  // namespace

core::Result<VolumeKey> select_copy(const State& state, const VolumeJobRequest& request) {
  const std::string name = volume_at(state.volumes, request.volume);
  Words nodes;
  for (const auto& [key, row] : copies_of(state.volumes, name)) {
    if (key.node == request.node) return key;
    nodes.push_back(key.node);
  }
  if (!nodes.empty() && !request.node.empty() && !nodes.front().empty()) {
    const bool is_down = !find_access_problem(state, nodes.front(), Storage()).empty();
    return core::fail(
        core::Errc::not_found,
        fmt::format("volume '{:.250}' is recorded on node {}, not on node {:.250}", request.volume,
                    fmt::join(nodes, ", "), request.node),
        is_down ? fmt::format("if node {0} is lost for good, first run `clouduler node rm {0}`",
                              nodes.front())
                : fmt::format("pass --node {}", nodes.front()));
  }
  if (nodes.empty() || !request.node.empty()) {
    return core::fail(core::Errc::not_found,
                      fmt::format("volume '{:.250}' does not exist{}", request.volume,
                                  nodes.empty() ? "" : " on node " + request.node.substr(0, 250)),
                      volume_name_hint(state, request.volume));
  }
  if (nodes.size() == 1) return VolumeKey{name, nodes.front()};
  return refuse_job("volume {} has copies on the nodes {}; select one with --node", name,
                    fmt::join(nodes, ", "));
}

core::Result<VolumeTransfer> plan_filling_transfer(const State& state, const VolumeKey& key,
                                                   const std::string& node) {
  VolumeJobRequest request{.kind = JobKind::import_archive, .volume = key.name, .node = node};
  const auto row = state.volumes.rows.find(key);
  core::Result<VolumeTransfer> one;
  if (row == state.volumes.rows.end() || node == key.node) {
    one = import_transfer(state, std::move(request));
  } else {  // Unlike an import, the caller has selected one of several lost copies.
    one = VolumeTransfer{key, node, row->second.storage};
    TRY_VOID(check_job_phase(state, key, JobKind::import_archive));
    for (const InstanceKey& user : current_users(state, key)) {
      TRY_VOID(check_user_can_follow(state, *one, user));
    }
    TRY_VOID(check_import_joins_group(state, *one));
  }
  if (one) TRY_VOID(check_transfer(state, *one));
  return one;
}

core::Result<VolumeJob> check_planned_job(const State& state, VolumeJob job) {
  TRY_VOID(check_job_capacity(state));
  if (job.transfers.size() > kMaxVolumeTransfers) {
    return refuse_job("the {} of volume {} includes {} volumes, and the limit is {}",
                      name_of(job.kind), job.transfers.front().volume.name, job.transfers.size(),
                      kMaxVolumeTransfers);
  }
  for (const VolumeTransfer& one : job.transfers) {
    if (!job.only_reads()) break;
    TRY_VOID(check_job_phase(state, one.volume, job.kind));
    if (!job.is_live) TRY_VOID(check_not_nested(state, one.volume, one.to));
  }
  return finish_job_plan(state, std::move(job));
}

core::Result<VolumeJob> plan_volume_job(const State& state, const VolumeJobRequest& request) {
  TRY_VOID(state.cluster.require(feature::kVolumeRows.named("copying a volume")));
  TRY_VOID(check_job_capacity(state));
  if (request.kind == JobKind::move) return plan_move_job(state, request);
  VolumeJob job{.kind = request.kind, .is_live = request.is_live};
  if (request.kind == JobKind::export_archive) {
    TRY(const VolumeKey key, select_copy(state, request));
    TRY_VOID(check_job_phase(state, key, request.kind));
    job.transfers.push_back({key, key.node, state.volumes.rows.at(key).storage});
    if (!job.is_live) TRY_VOID(check_not_nested(state, key, job.transfers[0].to));
  } else {
    TRY(VolumeTransfer one, import_transfer(state, request));
    TRY_VOID(check_transfer(state, one));
    job.transfers.push_back(std::move(one));
  }
  return finish_job_plan(state, std::move(job));
}

core::Index find_same_move(const State& state, const VolumeJobRequest& request) {
  const auto key = select_copy(state, request);
  if (request.kind != JobKind::move || !key) return {};
  const core::Index id = state.volumes.rows.at(*key).job;
  const auto candidates = candidate_transfers(state, *key, request.to);
  if (id == core::Index{} || !candidates || state.volume_jobs.at(id).kind != JobKind::move) {
    return {};
  }
  const std::vector<VolumeTransfer>& running = state.volume_jobs.at(id).transfers;
  return std::ranges::find_first_of(running, *candidates) == running.end() ? core::Index{} : id;
}

}  // namespace container
