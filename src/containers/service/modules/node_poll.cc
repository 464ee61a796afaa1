#include "containers/service/modules/node_poll.h"

#include <memory>
#include <utility>

#include "base/ports/concurrency.h"
#include "base/ports/signal.h"

namespace drivers {
namespace {

/// Shared, because the requests may outlive a caller that is cancelled.
struct NodePoll {
  explicit NodePoll(const ports::asio::any_io_executor& executor) : arrived(executor) {}

  NodeResponses responses;
  ports::Signal arrived;
};

ports::Task<void> collect_response(std::shared_ptr<NodePoll> round, core::NodeId node,
                                   ports::Task<core::Result<std::string>> request) {
  auto response = co_await std::move(request);
  round->responses.emplace(node, std::move(response));
  round->arrived.notify_all();
}

}  // namespace

ports::Task<core::Result<std::string>> request_if_reachable(const ModuleContext& context,
                                                            core::NodeId node, NodeRequest kind,
                                                            std::string body, core::Time timeout) {
  if (node != context.service.status().self) {
    const container::StatePtr view = context.service.view();
    const auto row = view->nodes.find(node);
    if (row == view->nodes.end() || !row->second.is_reachable) {
      co_return core::fail(core::Errc::unavailable, "the node is unreachable");
    }
  }
  co_return co_await context.requests.send(node, kind, std::move(body), timeout);
}

ports::Task<NodeResponses> poll_nodes(const ModuleContext& context, std::set<core::NodeId> nodes,
                                      NodeRequest kind, std::string body, core::Time timeout) {
  const auto round = std::make_shared<NodePoll>(context.logic);
  for (const core::NodeId node : nodes) {
    auto request = request_if_reachable(context, node, kind, body, timeout);
    ports::spawn(context.logic, collect_response(round, node, std::move(request)));
  }
  while (round->responses.size() < nodes.size()) co_await round->arrived.wait();
  co_return std::move(round->responses);
}

std::set<core::NodeId> member_ids(const container::State& state) {
  std::set<core::NodeId> ids;
  for (const auto& [id, row] : state.nodes) ids.insert(id);
  return ids;
}

}  // namespace drivers
