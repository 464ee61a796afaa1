#include "streams/model/balance/node_status.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/duration.h"
#include "streams/model/features.h"
#include "streams/model/health/problem_kinds.h"

namespace stream {
namespace {

// A transfer waits for the pending writes of its stream.
constexpr std::uint64_t kMaxWalDelayMs = 1'000;

bool is_running(const View& view, core::NodeId node) {
  const cluster::NodeRow* row = view.nodes.find(node);
  return row != nullptr && !row->fenced;
}

/// "--flag is 5s on nodes 1, 2 and 10s on node 3", or nothing if all nodes agree.
std::string timeout_difference(const View& view, const char* flag,
                               std::uint64_t NodeTimeouts::*field) {
  std::map<std::uint64_t, std::vector<std::uint64_t>> nodes_by_value;
  for (const auto& [id, node] : view.balance.nodes) {
    if (is_running(view, id) && node.timeouts != NodeTimeouts{}) {
      nodes_by_value[node.timeouts.*field].push_back(core::raw(id));
    }
  }
  if (nodes_by_value.size() < 2) return {};
  std::vector<std::string> parts;
  parts.reserve(nodes_by_value.size());
  for (const auto& [ms, nodes] : nodes_by_value) {
    parts.push_back(fmt::format("{} on node{} {}", core::duration_text(ms),
                                nodes.size() > 1 ? "s" : "", fmt::join(nodes, ", ")));
  }
  return fmt::format("{} is {}", flag, fmt::join(parts, " and "));
}

std::string drain_warning(const View& view, core::NodeId node) {
  if (streams_on(view, node) == 0) return {};
  const std::string obstacle = has_other_target(view, node) ? transfer_obstacle(view, node)
                                                            : "no other node is running and active";
  if (obstacle.empty()) return {};
  return fmt::format("the drain of node {} is paused because {}", core::raw(node), obstacle);
}

}  // namespace

bool supports_balancing(const View& view) {
  return view.nodes.cluster.supports(feature::kBalancing);
}

bool is_member(const View& view, core::NodeId node) {
  return view.nodes.find(node) != nullptr && view.balance.mode_of(node) != NodeMode::removed;
}

bool takes_streams(const View& view, core::NodeId node) {
  return is_running(view, node) && view.balance.mode_of(node) == NodeMode::active;
}

bool has_other_target(const View& view, core::NodeId node) {
  return std::ranges::any_of(view.nodes.rows, [&](const auto& other) {
    return other.first != node && takes_streams(view, other.first);
  });
}

bool has_streams_to_drain(const View& view) {
  return std::ranges::any_of(view.balance.nodes, [&](const auto& entry) {
    const core::NodeId node = entry.first;
    return entry.second.mode == NodeMode::draining && is_running(view, node) &&
           streams_on(view, node) > 0 && has_other_target(view, node);
  });
}

std::uint64_t streams_on(const View& view, core::NodeId node) {
  std::uint64_t streams = 0;
  for (auto at = view.owned.lower_bound(core::Life{node, core::Epoch{}});
       at != view.owned.end() && at->first.node == node; ++at) {
    streams += at->second.streams;
  }
  return streams;
}

core::NodeId destination_of(const View& view, const StreamRow& row) {
  return row.transfer && is_running(view, *row.transfer) ? *row.transfer : row.owner.node;
}

std::uint64_t running_transfers(const View& view) {
  std::uint64_t count = 0;
  for (const auto& [id, nothing] : view.transfers) {
    const StreamRow& row = *view.find(id);
    if (view.nodes.is_live(row.owner) && is_running(view, *row.transfer)) count += 1;
  }
  return count;
}

std::string transfer_obstacle(const View& view, core::NodeId node) {
  const auto because = [node](const char* reason) {
    return fmt::format("node {} {}", core::raw(node), reason);
  };
  if (!is_running(view, node)) return because("is fenced and its failover has not finished");
  const cluster::NodeRow& row = *view.nodes.find(node);
  const core::Life life{node, row.epoch};
  if (view.nodes.find(life) == nullptr) return because("has no write-ahead log open");
  const bool has_earlier_wal = std::ranges::any_of(view.nodes.lives, [&](const auto& other) {
    return other.life.node == node && other.life != life;
  });
  if (has_earlier_wal) return because("has not recovered the write-ahead log of an earlier epoch");
  if (row.stuck_ms > kMaxWalDelayMs) return because("has a stalled write-ahead log");
  const auto reported = view.balance.nodes.find(node);
  if (reported != view.balance.nodes.end() && reported->second.traffic.is_upload_failing) {
    return because("cannot upload to the object store");
  }
  return {};
}

std::string timeouts_warning(const View& view) {
  std::vector<std::string> differences{
      timeout_difference(view, "--heartbeat-interval-sec", &NodeTimeouts::heartbeat_ms),
      timeout_difference(view, "--node-timeout-sec", &NodeTimeouts::node_timeout_ms),
      timeout_difference(view, "--lease-ttl-sec", &NodeTimeouts::lease_ttl_ms)};
  std::erase(differences, std::string());
  if (differences.empty()) return {};
  return fmt::format(
      "nodes have different timeouts: {}. Use the same values on every node, or a healthy node "
      "can be fenced",
      fmt::join(differences, "; "));
}

cluster::Problems balance_problems(const View& view) {
  cluster::Problems found{make_problem(problem::kTimeoutsDiffer, "", timeouts_warning(view))};
  for (const auto& [id, node] : view.balance.nodes) {
    const std::string subject = std::to_string(core::raw(id));
    if (node.mode == NodeMode::draining) {
      found.push_back(make_problem(problem::kDrainPaused, subject, drain_warning(view, id)));
    }
    if (is_running(view, id) && !node.traffic.corrupt.empty()) {
      found.push_back(make_problem(problem::kStreamsCorrupt, subject,
                                   fmt::format("node {} has corrupt streams, which cannot move; "
                                               "`clouduler admin cluster` on that node "
                                               "lists them",
                                               subject)));
    }
  }
  std::erase_if(found, [](const cluster::Problem& one) { return one.text.empty(); });
  return found;
}

const char* name_of(NodeMode mode) {
  if (mode == NodeMode::active) return "active";
  return mode == NodeMode::draining ? "draining" : "removed";
}

}  // namespace stream
