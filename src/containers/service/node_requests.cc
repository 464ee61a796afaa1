#include "containers/service/node_requests.h"

#include <fmt/format.h>

#include "base/core/encoding/codec.h"
#include "containers/model/state/features.h"

namespace drivers {
namespace {

struct RequestEnvelope {
  NodeRequest kind = NodeRequest::balancing;
  std::string body;
};

/// Two kinds are older than the envelope, and releases up to 0.3 accept them only without it.
bool has_envelope(NodeRequest kind) {
  return kind != NodeRequest::pull && kind != NodeRequest::log_text;
}

/// The type of a message's first field identifies its form: an envelope starts with a number, a
/// pull with the image's name, and a request for log text with the instance's key.
core::Result<RequestEnvelope> unwrap_request(std::string message) {
  constexpr unsigned kCborBytes = 2;
  constexpr unsigned kCborArray = 4;
  // The first byte is the head of the array of fields. An item's top three bits are its type.
  switch (message.size() < 2 ? 0U : static_cast<unsigned char>(message[1]) / 32U) {
    case kCborBytes: return RequestEnvelope{NodeRequest::pull, std::move(message)};
    case kCborArray: return RequestEnvelope{NodeRequest::log_text, std::move(message)};
    default: return core::decoded<RequestEnvelope>(message);
  }
}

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
  std::string message = std::move(body);
  if (has_envelope(kind)) message = core::encoded(RequestEnvelope{kind, std::move(message)});
  if (to == self_) co_return co_await receive(self_, std::move(message));
  if (const container::StatePtr view = view_(); has_envelope(kind) && view->nodes.contains(to)) {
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
  CO_TRY(RequestEnvelope request, unwrap_request(std::move(message)));
  const auto handler = handlers_.find(request.kind);
  if (handler == handlers_.end()) {
    co_return core::fail(core::Errc::unavailable,
                         "the node is starting or does not support this request");
  }
  co_return co_await handler->second(from, std::move(request.body));
}

}  // namespace drivers
