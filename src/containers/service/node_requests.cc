#include "containers/service/node_requests.h"

#include <fmt/format.h>

#include "base/core/encoding/codec.h"
#include "containers/model/state/features.h"

namespace drivers {
namespace {

/// No untyped request starts with a number.
struct TypedRequest {
  NodeRequest kind = NodeRequest::balancing;
  std::string body;
};

}  // namespace

NodeRequests::NodeRequests(ports::Peers& peers, core::NodeId self, View view)
    : peers_(peers), self_(self), view_(std::move(view)) {
  peers_.on_ask(ports::PeerTopic::node, [this](core::NodeId from, std::string message) {
    return receive(from, std::move(message));
  });
}

NodeRequests::~NodeRequests() {
  peers_.on_ask(ports::PeerTopic::node, {});
}

ports::Task<core::Result<std::string>> NodeRequests::send(core::NodeId to, NodeRequest kind,
                                                          std::string body, core::Time timeout) {
  std::string message = core::encoded(TypedRequest{kind, std::move(body)});
  if (to == self_) co_return co_await receive(self_, std::move(message));
  if (const container::StatePtr view = view_(); view->nodes.contains(to)) {
    const container::NodeRow& node = view->nodes.at(to);
    if (node.epoch != core::Epoch{} &&
        node.facts.newest_format < container::feature::kOperations.level) {
      co_return core::fail(
          core::Errc::conflict,
          fmt::format("node {} runs a release that does not support this request; upgrade it",
                      node.name));
    }
  }
  co_return co_await peers_.ask(to, ports::PeerTopic::node, std::move(message), timeout);
}

ports::Task<core::Result<std::string>> NodeRequests::receive(core::NodeId from,
                                                             std::string message) {
  auto request = core::decoded<TypedRequest>(message);
  if (!request && untyped_) co_return co_await untyped_(from, std::move(message));
  const auto handler = request ? handlers_.find(request->kind) : handlers_.end();
  if (handler == handlers_.end()) {
    co_return core::fail(core::Errc::unavailable,
                         "the node is starting or does not support this request");
  }
  co_return co_await handler->second(from, std::move(request->body));
}

}  // namespace drivers
