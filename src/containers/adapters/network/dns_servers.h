#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "containers/adapters/network/host_tools.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

/// The dnsmasq processes of this host, one for each NameView. They run in the host's namespace, so
/// that they can use a resolver on the host's loopback interface, and listen only on the uplink.
/// Each has a directory in kRunDirectory, by which a later daemon adopts it.
class DnsServers {
 public:
  using Ports = std::map<std::string, std::uint16_t>;

  /// Starts the missing servers and updates the records of all. Returns the port of each view.
  core::Result<Ports> provide(const std::vector<container::NameView>& views);

  /// Stops the servers of all other views.
  void keep_only(const std::vector<container::NameView>& views);

  /// Whether a server has exited.
  bool has_lost_one() const;

 private:
  struct Files {
    std::string hosts;
    std::string servers;
    bool operator==(const Files&) const = default;
  };
  struct Server {
    std::uint16_t port = 0;
    pid_t process = 0;
    std::optional<Files> files = {};  // None: not known.
  };

  void adopt();
  core::Result<void> start(const container::NameView& view, const Files& files, Server& server);
  static core::Result<void> write(const Files& files, Server& server);

  bool has_adopted_ = false;
  std::map<std::string, Server> servers_;  // By NameView::key.
};

}  // namespace adapters::network
