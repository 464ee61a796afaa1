#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/adapters/files/file.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

// Test packets from other network namespaces, each given as an open file. The calls block for up
// to two seconds, and return an errno, which is ETIMEDOUT if nothing came back.

/// The namespaces that have these addresses, except for the caller's own.
std::map<container::Ipv4, File> find_namespaces(const std::set<container::Ipv4>& addresses);

/// `size` is that of the whole IP packet, which must not be fragmented.
int ping_from(const File& from, container::Ipv4 to, std::uint32_t size = 84);

int connect_from(const File& from, container::Ipv4 to, std::uint16_t port);

/// ENOENT: the response has no address.
int resolve_from(const File& from, container::Ipv4 server, const std::string& name);

/// A namespace that reaches the host through an interface of its own, as another machine would.
class OutsideClient {
 public:
  /// Only one may exist on a host at a time.
  static core::Result<OutsideClient> create();
  OutsideClient(OutsideClient&&) = default;
  ~OutsideClient();

  int connect(std::uint16_t host_port) const;

 private:
  explicit OutsideClient(File space) : namespace_(std::move(space)) {}
  File namespace_;
};

}  // namespace adapters::network
