#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/ids.h"
#include "containers/adapters/raft/raft_message.h"

namespace adapters {

/// The members of a group, as the entry at `index` of raft's log lists them.
struct RaftConfiguration {
  std::uint64_t index = 0;  // 0: this member has not received any configuration yet.
  std::vector<RaftServer> servers;

  const RaftServer* find(core::NodeId node) const;
  bool has_vote(core::NodeId node) const;
  std::size_t voters() const;
};

/// The last entry that a snapshot covers, and the configuration at that entry.
struct SnapshotPoint {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  RaftConfiguration configuration;
};

inline core::NodeId node_of(const RaftServer& server) {
  return core::NodeId{static_cast<std::uint32_t>(server.id)};
}

/// No two servers share a number or an address.
bool are_distinct(const std::vector<RaftServer>& servers);

/// The data of a configuration entry, in the library's format. The servers must be distinct.
std::string encode_servers(const std::vector<RaftServer>& servers);
/// `bytes` must be the data of an entry that the library has accepted.
std::vector<RaftServer> decode_servers(std::string_view bytes);

}  // namespace adapters
