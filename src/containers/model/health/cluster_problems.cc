#include "containers/model/health/cluster_problems.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/cluster/certificate_expiry.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/model/network/node_health.h"
#include "containers/model/schedule/full_disks.h"
#include "containers/model/schedule/rehearsal.h"
#include "containers/model/state/format.h"
#include "containers/model/state/timing_warnings.h"
#include "containers/model/state/voters.h"
#include "containers/model/volume_backups/backup_schedule.h"

namespace container {
namespace {

bool is_down(const NodeRow& node) {
  return !node.is_reachable && node.epoch != core::Epoch{};
}

bool has_node_down(const State& state) {
  return std::ranges::any_of(state.nodes, [](const auto& node) { return is_down(node.second); });
}

void add_node_problems(const State& state, cluster::Problems& found) {
  std::size_t voters = 0;
  std::size_t voters_down = 0;
  for (const auto& [id, node] : state.nodes) {
    const bool votes = node.role == NodeRole::voter && node.epoch != core::Epoch{};
    voters += votes ? 1 : 0;
    voters_down += votes && !node.is_reachable ? 1 : 0;
    if (node.is_reachable && node.facts.has_engine && !node.facts.has_guard) {
      add(found, problem::kNodeUnguarded, node.name,
          fmt::format(
              "node {} has no guard, so it runs no service that writes to a replicated drive",
              node.name));
    }
    if (node.is_reachable) continue;
    auto& down =
        add(found, problem::kNodeUnreachable, node.name,
            fmt::format("node {} {}", node.name,
                        is_down(node) ? "is unreachable" : "has joined, but has not started"));
    if (!is_down(node) || node.availability == Availability::drained)
      down.severity = problem::warning;
  }
  if (voters_down > 0 && !has_quorum_margin(state)) {
    add(found, problem::kQuorumAtRisk, "",
        fmt::format("only {} of {} voters are reachable, so one more failure stops all containers",
                    voters - voters_down, voters))
        .is_consequence = true;
  } else if (voters < 3) {
    add(found, problem::kFewVoters, "",
        fmt::format("the cluster has {}, so it does not survive the loss of one",
                    voters == 2 ? "two voters" : "one voter"));
  }
  if (state.cluster.format_level < kNewestFormat) {
    add(found, problem::kUpgradeUnfinished, "",
        "the upgrade is not finalized, so notifications and some checks are not available");
  }
}

void add_data_problems(const State& state, cluster::Problems& found) {
  if (state.backup.place.url.empty() && !state.stacks.empty()) {
    add(found, problem::kGitBackupOff, "", "the stacks, secrets and settings are not backed up");
  } else if (!state.backup.place.url.empty() && !state.backup.problem.empty()) {
    add(found, problem::kGitBackupFailed, "", "the git backup fails: " + state.backup.problem);
  }
  if (state.volume_backups.settings.repository.empty() && !state.volumes.rows.empty()) {
    add(found, problem::kVolumeBackupsOff, "", "no volume is backed up");
  }
  for (const auto& [key, row] : state.volumes.rows) {
    if (row.phase != VolumePhase::missing || !state.stacks.contains(row.stack)) continue;
    add(found, problem::kVolumeMissing, key.name,
        fmt::format("the data of volume {} is missing", key.name));
  }
}

void add_delivery_problems(const Notifications& state, cluster::Problems& found) {
  for (const auto& [name, row] : state.webhooks) {
    if (row.failure.empty()) continue;
    add(found, problem::kWebhookFailing, name,
        fmt::format("webhook {} receives no notifications: {}", name, row.failure));
  }
  if (state.heartbeat.failure.empty()) return;
  add(found, problem::kHeartbeatFailing, "",
      "the outgoing heartbeat fails: " + state.heartbeat.failure);
}

}  // namespace

cluster::Problems certificate_problems(const std::string& node, const char* use,
                                       core::WallMs ends_ms, core::WallMs now_ms) {
  cluster::Problems found;
  cluster::check_certificate_expiry(
      found, {problem::kCertificateExpiring, problem::kCertificateExpired}, node + "/" + use,
      fmt::format("the {} certificate of node {}", use, node), ends_ms - now_ms);
  return found;
}

cluster::Problems paused_container_problems(const std::string& node,
                                            const std::vector<Found>& containers) {
  cluster::Problems found;
  for (const Found& one : containers) {
    const InstanceKey& key = one.run.instance;
    if (!one.is_paused || key.stack.empty()) continue;
    add(found, problem::kServicePaused, key.stack + "." + key.service,
        fmt::format("the container of {} is paused on node {}", text_of(key), node));
  }
  return found;
}

void mark_lost_services(const State& state, const std::string& stack, cluster::Problems& problems) {
  if (problems.empty() || !has_node_down(state)) return;
  for (const auto& [key, row] : stack_instances(state, stack)) {
    const auto node = state.nodes.find(row.last);
    if (node == state.nodes.end() || !is_down(node->second) || is_completed(row)) continue;
    for (cluster::Problem& problem : problems) {
      if (problem.subject == stack + "." + key.service) problem.is_consequence = true;
    }
  }
}

bool has_quorum_margin(const State& state) {
  return std::ranges::all_of(
      state.nodes, [&state](const auto& node) { return has_majority_without(state, node.first); });
}

cluster::Problems host_problems(const State& state) {
  cluster::Problems found = voter_problems(state);
  append(found, disk_problems(state));
  append(found, network_problems(state));
  for (const std::string& text : state.ceph.warnings) {
    add_warning(found, problem::kStorage, "", text).is_consequence = has_node_down(state);
  }
  return found;
}

ViewProblems cluster_problems(const State& state, core::WallMs now_ms) {
  const cluster::Problems hosts = host_problems(state);
  const cluster::Problems timing = timing_problems(state.settings, state.stacks);
  ViewProblems found;
  add_node_problems(state, found.all);
  append(found.all, hosts);
  append(found.all, timing);
  append(found.all, volume_backup_problems(state, now_ms));
  add_data_problems(state, found.all);
  add_delivery_problems(state.notifications, found.all);
  for (const cluster::Problem& one : hosts) found.log_warnings.insert(one.warning());
  for (const cluster::Problem& one : timing) found.log_warnings.insert(one.text);
  return found;
}

}  // namespace container
