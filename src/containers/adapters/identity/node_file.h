#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/result.h"

namespace adapters {

/// What `data_dir/identity/node` holds: who the node is, and whom it may listen to at first.
/// docs/internals/peers.md. Fields are only ever appended.
struct NodeFile {
  core::NodeId node{};
  core::ClusterIdentity cluster;
  std::uint64_t generation = 1;
  std::map<core::NodeId, std::string> members;
  bool operator==(const NodeFile&) const = default;
};

std::string encode_node_file(const NodeFile& content);

/// corrupt: damaged. invalid: a newer build wrote it.
core::Result<NodeFile> decode_node_file(std::string_view bytes);

}  // namespace adapters
