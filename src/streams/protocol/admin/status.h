#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/http/status_messages.h"

// The overview of a stream cluster.

namespace admin {

struct NodeOverview {
  std::uint64_t id;
  std::string address;
  /// `stopped` follows a clean shutdown, and `fenced` a failure.
  core::OneOf<"up", "draining", "unresponsive", "stopped", "fenced", "unknown"> state;
  std::uint64_t streams;
  bool lease_holder;
};

struct Status {
  core::Inline<http::Condition> condition;
  std::string cluster;
  std::string identity;  // Unlike the name in `cluster`, it is unique.
  std::uint64_t node;    // The responding one.
  std::vector<NodeOverview> nodes;
};

}  // namespace admin
