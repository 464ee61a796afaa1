#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/http/status_messages.h"
#include "containers/model/api/stacks.h"

// The overview of a cluster.

namespace api {

struct NodeOverview {
  std::string name;
  Role role;
  OneOf<"up", "paused", "drained", "impaired", "unreachable", "unknown"> state;
  bool leader;
  std::uint64_t instances;
};

struct StackOverview {
  std::string name;
  Verdict verdict;
  std::uint64_t up;
  std::uint64_t instance_count;
};

/// Whether the cluster and its stacks survive the failure of any one further node.
struct Resilience {
  Nullable<bool> survives;  // Null: unknown.
  std::string text;
};

struct Status {
  Inline<http::Condition> condition;
  std::string cluster;
  std::string node;  // The responding one.
  bool quorum;       // If not, the nodes and stacks are as this node last knew them.
  Resilience resilience;
  std::vector<NodeOverview> nodes;
  std::vector<StackOverview> stacks;
};

}  // namespace api
