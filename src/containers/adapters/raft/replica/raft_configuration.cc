#include "containers/adapters/raft/replica/raft_configuration.h"

#include <algorithm>
#include <set>

#include "base/core/check.h"
#include "containers/adapters/raft/raft_library.h"

namespace adapters {

static_assert(kRaftCommand == RAFT_COMMAND && kRaftBarrier == RAFT_BARRIER &&
              kRaftConfiguration == RAFT_CHANGE);
static_assert(kRaftStandby == RAFT_STANDBY && kRaftVoter == RAFT_VOTER && kRaftSpare == RAFT_SPARE);

const RaftServer* RaftConfiguration::find(core::NodeId node) const {
  const auto found = std::ranges::find(servers, core::raw(node), &RaftServer::id);
  return found == servers.end() ? nullptr : &*found;
}

bool RaftConfiguration::has_vote(core::NodeId node) const {
  const RaftServer* server = find(node);
  return server != nullptr && server->role == kRaftVoter;
}

std::size_t RaftConfiguration::voters() const {
  return static_cast<std::size_t>(std::ranges::count(servers, kRaftVoter, &RaftServer::role));
}

bool are_distinct(const std::vector<RaftServer>& servers) {
  std::set<std::uint64_t> ids;
  std::set<std::string> addresses;
  return std::ranges::all_of(servers, [&](const RaftServer& server) {
    // The library reads an address as a C string.
    const std::string address = server.address.substr(0, server.address.find('\0'));
    return ids.insert(server.id).second && addresses.insert(address).second;
  });
}

raft_configuration library_configuration(const std::vector<RaftServer>& servers) {
  raft_configuration made{};
  raft_configuration_init(&made);
  for (const RaftServer& server : servers) {
    CHECK(raft_configuration_add(&made, server.id, server.address.c_str(), server.role) == 0);
  }
  return made;
}

std::vector<RaftServer> servers_of(const raft_configuration& configuration) {
  std::vector<RaftServer> servers;
  for (const raft_server& server : std::span(configuration.servers, configuration.n)) {
    servers.push_back({server.id, server.address, static_cast<std::uint8_t>(server.role)});
  }
  return servers;
}

std::string encode_servers(const std::vector<RaftServer>& servers) {
  raft_configuration configuration = library_configuration(servers);
  raft_buffer buffer{};
  CHECK(raft_configuration_encode(&configuration, &buffer) == 0);
  std::string bytes(view_of(buffer));
  raft_free(buffer.base);
  raft_configuration_close(&configuration);
  return bytes;
}

std::vector<RaftServer> decode_servers(std::string_view bytes) {
  const raft_buffer buffer = buffer_over(bytes);
  raft_configuration configuration{};
  CHECK(raft_configuration_decode(&buffer, &configuration) == 0);
  std::vector<RaftServer> servers = servers_of(configuration);
  raft_configuration_close(&configuration);
  return servers;
}

}  // namespace adapters
