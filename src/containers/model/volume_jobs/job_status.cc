#include "containers/model/volume_jobs/job_status.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/apply/generation.h"
#include "containers/model/run/one_off_writers.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {

std::string find_access_problem(const State& state, const std::string& node,
                                const Storage& storage) {
  const auto member = state.nodes.find(member_named(state, node));
  if (member == state.nodes.end()) {
    return node.empty() ? fmt::format("no reachable node has drive {}", storage.drive)
                        : fmt::format("node {} is not a member of the cluster", node);
  }
  const NodeRow& row = member->second;
  if (!row.is_reachable) return fmt::format("node {} is unreachable", node);
  if (!row.facts.has_engine) return fmt::format("Docker on node {} is not responding", node);
  if (storage.drive.empty()) return "";
  if (!row.facts.drives.contains(storage.drive)) {
    return fmt::format("node {} does not have drive {}", node, storage.drive);
  }
  const std::vector<Claim> claims{{storage.drive, storage.path}};
  if (state.drive_ids.contains(storage.drive) && find_contested_drive(state, claims) != nullptr) {
    return fmt::format("containers from before the forced quorum recovery may write to drive {}",
                       storage.drive);
  }
  return "";
}

Words nodes_with_access(const State& state, const VolumeKey& key, const Storage& storage) {
  if (!key.node.empty()) return {key.node};
  Words nodes;
  for (const auto& [id, row] : state.nodes) {
    const bool is_ready = row.is_reachable && row.facts.has_engine;
    if (is_ready && row.facts.drives.contains(storage.drive)) nodes.push_back(row.name);
  }
  return nodes;
}

std::string choose_node(const State& state, const VolumeKey& key, const Storage& storage,
                        const std::string& preferred) {
  const Words nodes = nodes_with_access(state, key, storage);
  if (std::ranges::count(nodes, preferred) > 0) return preferred;
  return nodes.empty() ? "" : nodes.front();
}

std::string find_job_problem(const State& state, const VolumeJob& job) {
  for (const VolumeTransfer& one : job.transfers) {
    std::string problem = find_access_problem(state, job.worker, one.to);
    if (problem.empty() && job.kind == VolumeJob::Kind::move) {
      const Storage& from = state.volumes.rows.at(one.volume).storage;
      problem = find_access_problem(state, choose_node(state, one.volume, from, job.worker), from);
    }
    if (!problem.empty()) return problem;
  }
  return "";
}

std::optional<Run> find_job_writer(const State& state, const VolumeJob& job) {
  for (const VolumeTransfer& one : job.transfers) {
    const auto row = state.volumes.rows.find(one.volume);
    if (job.is_live || row == state.volumes.rows.end() || row->second.writers.empty()) continue;
    return row->second.writers.front();
  }
  return std::nullopt;
}

const VolumeJob* find_job_of(const State& state, const VolumeKey& key) {
  const core::Index changed = state.volumes.rows.at(key).changed;
  for (const auto& [id, job] : state.volume_jobs) {
    if (job.ended == changed) return &job;
  }
  return nullptr;
}

std::string settler_of(const State& state, const VolumeKey& key) {
  if (!is_ready_to_settle(state, key)) return "";
  // The worker certainly sees the staged files, whatever other clients of the drive have cached.
  const VolumeJob* job = find_job_of(state, key);
  const Storage& storage = state.volumes.rows.at(key).storage;
  std::string node = choose_node(state, key, storage, job == nullptr ? "" : job->worker);
  return find_access_problem(state, node, storage).empty() ? node : "";
}

std::vector<VolumeKey> unsettled_rows(const State& state, const VolumeJob& job) {
  std::vector<VolumeKey> keys;
  for (const VolumeTransfer& one : job.transfers) {
    for (const VolumeKey& key :
         {retired_key(one.volume, state.cluster.identity, job.ended), destination_of(one)}) {
      const auto row = state.volumes.rows.find(key);
      if (row == state.volumes.rows.end() || row->second.changed != job.ended) continue;
      const VolumePhase phase = row->second.phase;
      const bool can_be_renamed = !settler_of(state, key).empty();
      if (phase == VolumePhase::staged || (phase == VolumePhase::retiring && can_be_renamed)) {
        keys.push_back(key);
      }
    }
  }
  return keys;
}

std::vector<InstanceKey> instances_using(const State& state, const VolumeKey& key) {
  std::vector<InstanceKey> instances;
  if (!state.volumes.rows.contains(key)) return instances;
  const std::vector<InstanceKey> users = current_users(state, key);
  const core::NodeId node = member_named(state, key.node);
  for (const auto& [instance, row] : state.instances) {
    const InstanceKey global{instance.stack, instance.service, 0};
    const bool is_here = key.node.empty() || instance.slot == core::raw(node);
    const bool is_user = std::ranges::binary_search(users, instance) ||
                         (is_here && std::ranges::binary_search(users, global));
    if (is_user && !is_completed(row)) instances.push_back(instance);
  }
  return instances;
}

std::optional<InstanceKey> find_one_off_user(const State& state, const VolumeKey& key) {
  for (const InstanceKey& user : instances_using(state, key)) {
    if (find_spec(state, user)->runs_once && !has_finished(state.instances.at(user))) return user;
  }
  return std::nullopt;
}

std::map<VolumeKey, std::vector<InstanceKey>> volumes_holding(const State& state,
                                                              core::NodeId node) {
  std::map<VolumeKey, std::vector<InstanceKey>> volumes;
  for (const auto& [instance, row] : state.instances) {
    if (find_spec(state, instance)->runs_once) continue;
    for (const DataPin& pin : data_pins(state, instance)) {
      if (pin.node != node || pin.volume.name.empty()) continue;
      std::vector<InstanceKey>& held = volumes[pin.volume];
      if (std::ranges::count(held, instance) == 0) held.push_back(instance);
    }
  }
  return volumes;
}

}  // namespace container
