#include "containers/service/modules/node_poll.h"

#include <utility>

#include "containers/service/task_group.h"

namespace drivers {

ports::Task<core::Result<std::string>> send_if_reachable(const ModuleContext& context,
                                                         core::NodeId node, NodeMessage request,
                                                         core::Time timeout) {
  if (node != context.service.status().self) {
    const container::StatePtr view = context.service.view();
    const auto row = view->nodes.find(node);
    if (row == view->nodes.end() || !row->second.is_reachable) {
      co_return core::fail(core::Errc::unavailable, "the node is unreachable");
    }
  }
  co_return co_await context.requests.send(node, std::move(request), timeout);
}

ports::Task<NodeReplies<std::string>> send_to_nodes(const ModuleContext& context,
                                                    std::set<core::NodeId> nodes,
                                                    NodeMessage request, core::Time timeout) {
  TaskGroup<core::NodeId, core::Result<std::string>> requests(context.logic);
  for (const core::NodeId node : nodes) {
    requests.start(node, send_if_reachable(context, node, request, timeout));
  }
  const auto responses = co_await requests.results();
  co_return NodeReplies<std::string>(responses.begin(), responses.end());
}

std::set<core::NodeId> member_ids(const container::State& state) {
  std::set<core::NodeId> ids;
  for (const auto& [id, row] : state.nodes) ids.insert(id);
  return ids;
}

}  // namespace drivers
