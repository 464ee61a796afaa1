#pragma once

#include <map>
#include <set>
#include <string>

#include "containers/service/modules/module.h"

namespace drivers {

template <class Reply>
using NodeReplies = std::map<core::NodeId, core::Result<Reply>>;

ports::Task<core::Result<std::string>> send_if_reachable(const ModuleContext& context,
                                                         core::NodeId node, NodeMessage request,
                                                         core::Time timeout);
ports::Task<NodeReplies<std::string>> send_to_nodes(const ModuleContext& context,
                                                    std::set<core::NodeId> nodes,
                                                    NodeMessage request, core::Time timeout);

/// Like NodeRequests::call(), but fails at once if the cluster considers the node unreachable.
template <class Request, class Reply = typename Request::Reply>
ports::Task<core::Result<Reply>> call_if_reachable(const ModuleContext& context, core::NodeId node,
                                                   Request request, core::Time timeout) {
  return ports::decode_reply<Reply>(
      send_if_reachable(context, node, encode_request(std::move(request)), timeout));
}

/// Sends the same request to several nodes concurrently, and waits for every reply or error.
template <class Request, class Reply = typename Request::Reply>
ports::Task<NodeReplies<Reply>> poll_nodes(const ModuleContext& context,
                                           std::set<core::NodeId> nodes, Request request,
                                           core::Time timeout) {
  auto sending =
      send_to_nodes(context, std::move(nodes), encode_request(std::move(request)), timeout);
  const NodeReplies<std::string> responses = co_await std::move(sending);
  NodeReplies<Reply> replies;
  for (const auto& [node, bytes] : responses)
    replies.emplace(node, ports::decode_reply<Reply>(bytes));
  co_return replies;
}

std::set<core::NodeId> member_ids(const container::State& state);

}  // namespace drivers
