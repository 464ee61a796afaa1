#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/ports/replies.h"
#include "containers/model/state/state.h"
#include "containers/ports/peers.h"
#include "containers/service/node_call.h"

namespace drivers {

/// Routes requests to a handler on any node, this one included. Use it on the logic thread.
///
/// There are no streams: a caller requests one bounded part at a time, so a slow caller needs no
/// memory on the other node. Keep requests and responses to about a MiB.
class NodeRequests {
 public:
  using View = std::function<container::StatePtr()>;

  NodeRequests(ports::Peers& peers, core::NodeId self, View view);
  NodeRequests(const NodeRequests&) = delete;
  NodeRequests& operator=(const NodeRequests&) = delete;
  ~NodeRequests();

  /// Serves a request with `handler(from, request)`, which returns the reply's Result or a Task of
  /// it.
  template <class Request, class Handler>
  void handle(Handler handler) {
    using Result = core::Result<typename Request::Reply>;
    handlers_[Request::kCall.kind][Request::kCall.number] = [handler](core::NodeId from,
                                                                      const std::string& body) {
      auto request = decode_request<Request>(body);
      if (!request) return respond(std::unexpected(request.error()));
      auto reply = handler(from, std::move(*request));
      if constexpr (requires { Request::kHasRawReply; }) {
        return reply;
      } else if constexpr (std::is_same_v<decltype(reply), ports::Task<Result>>) {
        return ports::encode_reply(std::move(reply));
      } else {
        return respond(ports::encode_reply(Result(std::move(reply))));
      }
    };
  }

  /// Serves the request that the method takes.
  template <class Owner, class Result, class Request>
  void handle(Owner* owner, Result (Owner::*method)(Request)) {
    handle<Request>(
        [=](core::NodeId, Request request) { return (owner->*method)(std::move(request)); });
  }
  template <class Owner, class Result, class Request>
  void handle(Owner* owner, Result (Owner::*method)(core::NodeId, Request)) {
    handle<Request>([=](core::NodeId from, Request request) {
      return (owner->*method)(from, std::move(request));
    });
  }

  /// Errors are those of Peers::ask(). conflict: the node runs a release without this request.
  /// corrupt: the reply is malformed. `timeout` does not apply to a request to this node.
  template <class Request>
  ports::Task<core::Result<typename Request::Reply>> call(core::NodeId to, Request request,
                                                          core::Time timeout) {
    auto sending = send(to, encode_request(std::move(request)), timeout);
    if constexpr (requires { Request::kHasRawReply; }) {
      return sending;
    } else {
      return ports::decode_reply<typename Request::Reply>(std::move(sending));
    }
  }

  /// The part of call() that is no template, for functions that wrap it. Returns the reply's bytes.
  ports::Task<core::Result<std::string>> send(core::NodeId to, NodeMessage request,
                                              core::Time timeout);

 private:
  using Handlers = std::map<std::optional<std::uint8_t>, ports::Peers::Answerer>;  // By number.

  static ports::Task<core::Result<std::string>> respond(core::Result<std::string> reply);
  ports::Task<core::Result<std::string>> receive(core::NodeId from, std::string message);

  ports::Peers& peers_;
  const core::NodeId self_;
  View view_;
  std::map<NodeRequest, Handlers> handlers_;
};

}  // namespace drivers
