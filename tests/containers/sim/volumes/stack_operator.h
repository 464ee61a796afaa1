#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "tests/containers/sim/volumes/api_cluster.h"
#include "tests/containers/sim/volumes/mark_checker.h"

namespace sim {

/// A compose service for MarkChecker. `kinds` may have `named`, `anonymous`, `bind`, `path` and
/// `shared`.
ApiCluster::Json marking_service(const std::string& stack, const std::string& role,
                                 const std::vector<std::string>& kinds);

/// A compose file with these services, which declares the named volumes of all roles.
ApiCluster::Json marking_project(ApiCluster::Json services);

/// The operator's commands that take more than one plain request, on a cluster whose containers
/// write marks.
class StackOperator {
 public:
  using Json = ApiCluster::Json;
  using Response = ApiCluster::Response;

  explicit StackOperator(std::uint64_t seed) : cluster(seed), checker(cluster) {}

  /// Repeats a refused request with the successors, and after the moves, that the refusal proposes.
  Response change_with_advice(core::HttpMethod method, const std::string& target, Json body);

  /// Begins a move, and waits up to 10 seconds for it. Fails unless it is done by then.
  Response move_and_wait(Json request);

  /// As the command line does. `content` is that of the file in the source of each relative bind.
  Response deploy(const std::string& stack, const Json& project, const std::string& content = "a");

  /// Waits until exactly the containers of the deployed services run, and checks all marks. Returns
  /// the first problem of the history; empty: there is none.
  std::string settle();

  /// Cuts the power of a node in a healthy cluster, and waits until each stack that was said to
  /// survive runs all its instances. Returns the problem, and counts the losses that moved such a
  /// stack.
  std::string lose_node(std::uint32_t node, std::uint64_t& moved_stacks);

  /// Waits for the backup, and restores it into a new cluster that has only the old one's volumes.
  std::string rebuild();

  ApiCluster cluster;
  MarkChecker checker;

 private:
  std::string find_failure() const;
  std::string find_unsettled();
  Json stack_states();

  /// Carries out the move that a waiting instance proposes, where no refusal could propose it.
  void follow_waiting_advice(const std::string& instance);

  std::set<std::string> unconfirmed_;  // Volumes known only from a backup when last settled.
};

}  // namespace sim
