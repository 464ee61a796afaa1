#include "containers/model/volumes/binds/follow_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "containers/model/state/events.h"
#include "containers/model/state/run_status.h"
#include "containers/model/volume_jobs/job_status.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_users.h"

namespace container {
namespace {

bool is_copy_of_node(const State& state, const VolumeKey& key, const std::string& node) {
  const Storage& storage = state.volumes.rows.at(key).storage;
  return choose_node(state, key, storage, "") == node &&
         find_access_problem(state, node, storage).empty();
}

/// A copy with a user that is down or has completed is updated at once, because the instances on
/// other copies may depend on that user.
bool may_update_later(const State& state, const VolumeKey& key) {
  const std::vector<InstanceKey> users = bind_users(state, key);
  return !users.empty() && std::ranges::all_of(users, [&state](const InstanceKey& user) {
    return state.instances.at(user).seen.state == RunState::running;
  });
}

/// Whether another copy of the volume comes first, or its instances are not up again yet.
bool waits_for_other_copy(const State& state, const VolumeKey& key) {
  for (const auto& [other, row] : copies_of(state.volumes, key.name)) {
    if (other == key || !find_access_problem(state, other.node, row.storage).empty()) continue;
    if (awaits_follow(state, other)) {
      if (other < key || !may_update_later(state, other)) return true;
      continue;
    }
    for (const InstanceKey& user : instances_using(state, other)) {
      const InstanceRow& instance = state.instances.at(user);
      const bool is_off = is_stopped(state, user, instance);
      if (!is_off && !is_stable(instance.seen)) return true;
    }
  }
  return false;
}

/// A completed instance has worked on the old files, as if a read-only bind had changed.
void repeat_completed_users(State& state, const VolumeKey& key) {
  for (const InstanceKey& user : bind_users(state, key)) {
    InstanceRow& row = state.instances.at(user);
    if (!is_completed(row) || row.node != core::NodeId{}) continue;
    row.completed = {};
    row.seen = {};
  }
}

}  // namespace

bool mark_followed_binds(State& state, const std::string& stack, const Words& followed) {
  bool has_changed = false;
  for (auto& [key, row] : state.volumes.rows) {
    if (row.kind != VolumeKind::bind || row.stack != stack || row.is_retired()) continue;
    const VolumeSeed before = row.seed;
    if (row.seed.source.empty()) row.seed.source = deployed_source(state, stack, key.name);
    if (!awaits_follow(state, key)) row.seed.wanted.clear();
    if (std::ranges::count(followed, key.name) > 0) {
      std::string digest = deployed_seed(state, stack, key.name);
      if (may_follow(state.stacks.at(stack), row, digest)) row.seed.wanted = std::move(digest);
    }
    has_changed = has_changed || row.seed != before;
  }
  return has_changed;
}

std::map<std::size_t, std::string> reseeded_binds(const State& state, const std::string& stack,
                                                  const StackSpec& before, const StackSpec& after,
                                                  const std::string& service) {
  std::map<std::size_t, std::string> binds;
  if (!state.cluster.supports(feature::kBindRollback)) return binds;
  const std::vector<Mount>& mounts = after.services.at(service).mounts;
  for (std::size_t i = 0; i < mounts.size(); ++i) {
    const auto storage = storage_of(after, stack, mounts[i]);
    if (!storage || !mounts[i].has_upload()) continue;
    for (const Mount& old : before.services.at(service).mounts) {
      if (storage_of(before, stack, old) == storage && seed_digest(old) != seed_digest(mounts[i])) {
        binds[i] = volume_at(state.volumes, address_of(*storage));
      }
    }
  }
  return binds;
}

std::vector<VolumeJob> plan_follow_jobs(const State& state, const std::string& node) {
  std::vector<VolumeJob> jobs;
  const auto has_job = [](const auto& copy) { return copy.second.job != core::Index{}; };
  for (const auto& [key, row] : state.volumes.rows) {
    if (row.seed.wanted.empty() || row.phase >= VolumePhase::staged) continue;
    if (!awaits_follow(state, key) || !is_copy_of_node(state, key, node)) continue;
    if (is_being_retired(state.volumes, key, row.storage) ||
        std::ranges::any_of(copies_of(state.volumes, key.name), has_job)) {
      continue;
    }
    if (find_one_off_user(state, key)) continue;
    if (may_update_later(state, key) && waits_for_other_copy(state, key)) continue;
    jobs.push_back({.kind = VolumeJob::Kind::follow_source,
                    .transfers = {{.volume = key, .to_node = key.node, .to = row.storage}},
                    .worker = node});
  }
  return jobs;
}

bool has_seed_content(const std::string& seed, const StorageState& found,
                      const std::string& digest) {
  if (seed == kEmptySeed) return found.is_empty;
  return !digest.empty() && digest == seed;
}

void end_follow_job(State& state, const VolumeKey& key, std::optional<bool> is_unmodified,
                    core::WallMs at_ms) {
  VolumeRow& row = state.volumes.rows.at(key);
  if (is_unmodified != true || !awaits_follow(state, key)) {
    row.seed.wanted.clear();
    row.seed.is_modified = is_unmodified == false;
    return;
  }
  VolumeChanges changes{.retired = {key}};
  VolumeRow& fresh = changes.put[key] = row;
  fresh.phase = VolumePhase::expected;
  fresh.is_inferred = false;
  fresh.seed = {.source = row.seed.source, .digest = row.seed.wanted};
  if (row.phase != VolumePhase::expected) {
    note(state, at_ms, "volume-replaced",
         fmt::format("{} on {}", key.name, location_text(key, row.storage)));
  }
  change_volumes(state, changes, at_ms);
  repeat_completed_users(state, key);
}

std::vector<VolumeKey> surplus_followed_copies(const State& state, const std::string& node) {
  std::map<VolumeKey, std::map<core::Index, VolumeKey>> by_age;
  for (const auto& [key, row] : state.volumes.rows) {
    if (row.phase != VolumePhase::retired || row.seed.wanted.empty()) continue;
    const std::string name = key.name.substr(0, key.name.size() - retired_suffix(key).size());
    by_age[{name, key.node}][row.changed] = key;
  }
  std::vector<VolumeKey> surplus;
  for (auto& [volume, copies] : by_age) {
    for (; copies.size() > kKeptFollowedCopies; copies.erase(copies.begin())) {
      const VolumeKey& oldest = copies.begin()->second;
      const bool is_free = state.volumes.rows.at(oldest).job == core::Index{};
      if (is_free && is_copy_of_node(state, oldest, node)) surplus.push_back(oldest);
    }
  }
  return surplus;
}

}  // namespace container
