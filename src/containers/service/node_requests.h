#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "containers/model/state/state.h"
#include "containers/ports/peers.h"

namespace drivers {

/// The kinds of request that one node sends to another. Sent between nodes: the numbers stay.
enum class NodeRequest : std::uint8_t {
  balancing = 1,
  exec = 2,
  logs = 3,
  stats = 4,
  images = 5,
  volumes = 6,
  drives = 7,
  fence = 8,
  pull = 9,
  log_text = 10,
  volume_survey = 11,
  volume_jobs = 12,
  volume_archives = 13,
  uploads = 14,
  project_survey = 15,
  retagged_images = 16,
  network_probe = 17,
  ports = 18,
  storage = 19,
  volume_backups = 20,
  clock = 21,
};

/// Routes requests to a handler on any node, this one included. Use it on the logic thread.
///
/// There are no streams: a caller requests one bounded part at a time, so a slow caller needs no
/// memory on the other node. Keep requests and responses to about a MiB.
class NodeRequests {
 public:
  using Handler = ports::Peers::Answerer;
  using View = std::function<container::StatePtr()>;

  NodeRequests(ports::Peers& peers, core::NodeId self, View view);
  NodeRequests(const NodeRequests&) = delete;
  NodeRequests& operator=(const NodeRequests&) = delete;
  ~NodeRequests();

  void handle(NodeRequest kind, Handler handler) { handlers_[kind] = std::move(handler); }

  /// Errors are those of Peers::ask(). conflict: the node runs a release without this request.
  /// `timeout` does not apply to a request to this node.
  ports::Task<core::Result<std::string>> send(core::NodeId to, NodeRequest kind, std::string body,
                                              core::Time timeout);

 private:
  ports::Task<core::Result<std::string>> receive(core::NodeId from, std::string message);

  ports::Peers& peers_;
  const core::NodeId self_;
  View view_;
  std::map<NodeRequest, Handler> handlers_;
};

}  // namespace drivers
