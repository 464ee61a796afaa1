#include "containers/model/volume_backups/restore_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/core/future_time.h"
#include "containers/model/volume_backups/backup_job_plan.h"
#include "containers/model/volume_jobs/destinations.h"
#include "containers/model/volume_jobs/job_plan.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

using RepositorySnapshots = std::vector<VolumeSnapshot>;

bool has_no_member(const State& state, const VolumeKey& key) {
  return !key.node.empty() && member_named(state, key.node) == core::NodeId{};
}

/// A name that the cluster does not know becomes a new volume.
core::Result<std::set<VolumeKey>> select_named_copies(const State& state,
                                                      const RestoreSelection& selection) {
  std::set<VolumeKey> keys;
  for (const std::string& address : selection.volumes) {
    const std::string name = volume_at(state.volumes, address);
    if (state.volumes.rows.contains({name, selection.node})) {
      keys.insert({name, selection.node});
      continue;
    }
    const auto copies = copies_of(state.volumes, name);
    const auto is_lost = [&state](const auto& copy) { return has_no_member(state, copy.first); };
    if (copies.empty()) {
      if (has_no_member(state, {name, selection.node})) {
        return core::fail(core::Errc::not_found,
                          fmt::format("node '{:.250}' does not exist", selection.node),
                          "see `clouduler node ls`; for a drive, name the volume drive:DRIVE/PATH");
      }
      keys.insert({name, selection.node});
    } else if (const auto lost = std::ranges::find_if(copies, is_lost); lost != copies.end()) {
      keys.insert(lost->first);
    } else {
      TRY(VolumeKey key, select_copy(state, {.volume = name, .node = selection.node}));
      keys.insert(std::move(key));
    }
  }
  return keys;
}

core::Result<std::set<VolumeKey>> select_restored_copies(const State& state,
                                                         const RestoreSelection& selection) {
  const int ways = static_cast<int>(!selection.volumes.empty()) +
                   static_cast<int>(!selection.stack.empty()) + static_cast<int>(selection.is_all);
  if (ways != 1) {
    return core::fail(core::Errc::invalid,
                      "select the volumes in one way: by name, with --stack or with --all");
  }
  if (!selection.volumes.empty()) return select_named_copies(state, selection);
  std::set<VolumeKey> keys;
  for (const auto& [key, row] : state.volumes.rows) {
    const bool is_awaited = row.phase == VolumePhase::missing;
    if (!row.is_retired() && (selection.is_all ? is_awaited : row.stack == selection.stack)) {
      keys.insert(key);
    }
  }
  if (!keys.empty() || selection.is_all) return keys;
  return core::fail(core::Errc::not_found,
                    fmt::format("stack '{:.250}' has no volumes", selection.stack),
                    "see `clouduler volume ls`");
}

bool is_snapshot_of(const State& state, const VolumeSnapshot& snapshot, const VolumeKey& key) {
  const bool has_copies = std::ranges::distance(copies_of(state.volumes, key.name)) > 1;
  return snapshot.volume == key.name && (!has_copies || snapshot.node == key.node);
}

bool is_same_set(const VolumeSnapshot& left, const VolumeSnapshot& right) {
  return left.cluster == right.cluster && left.at_ms == right.at_ms;
}

const VolumeSnapshot* find_latest_snapshot(const State& state, const VolumeKey& key,
                                           const RepositorySnapshots& snapshots,
                                           core::WallMs now_ms) {
  std::map<std::pair<std::string, core::WallMs>, std::uint32_t> set_sizes;
  for (const VolumeSnapshot& one : snapshots) set_sizes[{one.cluster, one.at_ms}] += 1;
  const auto record = state.volume_backups.records.find(key);
  const std::string recorded =
      record == state.volume_backups.records.end() ? "" : record->second.last.id;
  const std::string own = core::text_of(state.cluster.identity);
  const auto rank = [&](const VolumeSnapshot& one) {
    return std::tuple(!recorded.empty() && one.id.starts_with(recorded), one.cluster == own,
                      one.cluster == state.volume_backups.settings.restored_from,
                      set_sizes[{one.cluster, one.at_ms}] >= one.set_size,
                      !core::is_from_the_future(one.at_ms, now_ms), one.at_ms);
  };
  const VolumeSnapshot* best = nullptr;
  for (const VolumeSnapshot& one : snapshots) {
    if (is_snapshot_of(state, one, key) && (best == nullptr || rank(one) > rank(*best))) {
      best = &one;
    }
  }
  return best;
}

core::Result<VolumeSnapshot> find_snapshot_by_id(const RepositorySnapshots& snapshots,
                                                 const std::string& id) {
  const auto matches = [&id](const VolumeSnapshot& one) { return one.id.starts_with(id); };
  const auto count = std::ranges::count_if(snapshots, matches);
  if (count == 1) return *std::ranges::find_if(snapshots, matches);
  return core::fail(count == 0 ? core::Errc::not_found : core::Errc::invalid,
                    fmt::format("{} snapshot in the repository has an ID that begins with '{:.64}'",
                                count == 0 ? "no" : "more than one", id),
                    "see `clouduler volume backups`");
}

/// An ID stands for its own snapshot if one volume is named, and otherwise for its set.
core::Result<const VolumeSnapshot*> find_restored_snapshot(const State& state, const VolumeKey& key,
                                                           const RestoreSelection& selection,
                                                           const RepositorySnapshots& snapshots,
                                                           core::WallMs now_ms) {
  if (selection.snapshot.empty()) return find_latest_snapshot(state, key, snapshots, now_ms);
  TRY(const VolumeSnapshot named, find_snapshot_by_id(snapshots, selection.snapshot));
  const auto found = std::ranges::find_if(snapshots, [&](const VolumeSnapshot& one) {
    return selection.volumes.size() == 1
               ? one.id == named.id
               : is_same_set(one, named) && is_snapshot_of(state, one, key);
  });
  return found == snapshots.end() ? nullptr : &*found;
}

/// A volume on a replicated drive joins the local volumes of its users.
std::string restore_node_of(const State& state, const VolumeKey& key,
                            const std::vector<RestoreItem>& items) {
  const auto row = state.volumes.rows.find(key);
  if (!key.node.empty() || row == state.volumes.rows.end()) return key.node;
  for (const RestoreItem& item : items) {
    const auto other = state.volumes.rows.find(item.volume);
    if (item.volume.node.empty() || other == state.volumes.rows.end()) continue;
    const std::vector<InstanceKey>& users = row->second.users;
    if (std::ranges::find_first_of(users, other->second.users) != users.end()) {
      return item.volume.node;
    }
  }
  return "";
}

core::Result<VolumeJob> plan_restore_on(const State& state, const std::vector<RestoreItem>& group,
                                        const std::string& node) {
  VolumeJob job{.kind = VolumeJob::Kind::restore};
  for (const RestoreItem& item : group) {
    const bool is_known = state.volumes.rows.contains(item.volume);
    const std::string& to = is_known && has_no_member(state, item.volume) ? node : item.volume.node;
    TRY(VolumeTransfer one, plan_filling_transfer(state, item.volume, to));
    one.snapshot = item.snapshot.id;
    // The first transfer selects the worker.
    job.transfers.insert(one.to_node.empty() ? job.transfers.end() : job.transfers.begin(), one);
  }
  const std::string& worker = job.transfers.front().to_node;
  for (const VolumeTransfer& one : job.transfers) {
    if (one.to_node.empty() || one.to_node == worker) continue;
    return core::fail(core::Errc::invalid, "one restore job cannot fill volumes on two nodes");
  }
  return check_planned_job(state, std::move(job));
}

}  // namespace

core::Result<RestoreChoice> choose_restore(const State& state, const RestoreSelection& selection,
                                           const std::vector<VolumeSnapshot>& snapshots,
                                           core::WallMs now_ms) {
  TRY(const std::set<VolumeKey> keys, select_restored_copies(state, selection));
  RestoreChoice choice;
  std::vector<RestoreItem> items;
  for (const VolumeKey& key : keys) {
    TRY(const VolumeSnapshot* snapshot,
        find_restored_snapshot(state, key, selection, snapshots, now_ms));
    if (snapshot != nullptr) {
      items.push_back({key, *snapshot});
      const auto future = std::ranges::find_if(snapshots, [&](const VolumeSnapshot& one) {
        return is_snapshot_of(state, one, key) && core::is_from_the_future(one.at_ms, now_ms);
      });
      if (selection.snapshot.empty() && future != snapshots.end()) {
        choice.warnings.push_back(fmt::format(
            "snapshot {:.8} of volume {} is dated in the future, so the newest one is uncertain; "
            "check the clocks, or choose one with --snapshot",
            future->id, key.name));
      }
      if (snapshot->volume != key.name && state.volumes.rows.contains(key)) {
        choice.warnings.push_back(fmt::format("snapshot {:.8} is of volume {:.250}, not of {}",
                                              snapshot->id, snapshot->volume, key.name));
      }
      continue;
    }
    std::string problem =
        fmt::format("the repository has no snapshot of volume {:.250}{}", key.name,
                    selection.snapshot.empty() ? "" : " from the time of that snapshot");
    if (!selection.volumes.empty()) {
      return core::fail(core::Errc::not_found, problem, "see `clouduler volume backups`");
    }
    choice.warnings.push_back(problem + ", so it is not restored");
  }
  if (items.empty() && !keys.empty()) {
    return core::fail(core::Errc::not_found, choice.warnings.front(),
                      "see `clouduler volume backups`");
  }
  std::map<std::pair<std::string, std::string>, std::vector<RestoreItem>> groups;
  for (const RestoreItem& item : items) {
    groups[{item.snapshot.stack, restore_node_of(state, item.volume, items)}].push_back(item);
  }
  for (auto& [place, group] : groups) choice.groups.push_back(std::move(group));
  return choice;
}

core::Result<VolumeJob> plan_restore_job(const State& state, const std::vector<RestoreItem>& group,
                                         const std::string& node) {
  TRY_VOID(require_backup_repository(state));
  if (group.empty()) return core::fail(core::Errc::invalid, "a restore needs a volume");
  if (!node.empty()) return plan_restore_on(state, group, node);
  core::Result<VolumeJob> first = core::fail(core::Errc::conflict, "the cluster has no node");
  bool is_first = true;
  for (const std::string& candidate : nodes_by_load(state)) {
    core::Result<VolumeJob> plan = plan_restore_on(state, group, candidate);
    if (plan) return plan;
    if (std::exchange(is_first, false)) first = std::move(plan);
  }
  return first;
}

}  // namespace container
