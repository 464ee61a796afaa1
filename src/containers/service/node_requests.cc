#include "containers/service/node_requests.h"

#include <fmt/format.h>

#include "containers/model/state/features.h"

namespace drivers {
namespace {

/// Two kinds are older than the envelope, and releases up to 0.3 accept them only without it.
bool has_envelope(NodeRequest kind) {
  return kind != NodeRequest::pull && kind != NodeRequest::log_text;
}

/// The type of a message's first field identifies its form: an envelope starts with a number, a
/// pull with the image's name, and a request for log text with the instance's key.
core::Result<NodeMessage> unwrap_request(std::string message) {
  constexpr unsigned kCborBytes = 2;
  constexpr unsigned kCborArray = 4;
  // The first byte is the head of the array of fields. An item's top three bits are its type.
  switch (message.size() < 2 ? 0U : static_cast<unsigned char>(message[1]) / 32U) {
    case kCborBytes: return NodeMessage{NodeRequest::pull, std::move(message)};
    case kCborArray: return NodeMessage{NodeRequest::log_text, std::move(message)};
    default: return core::decoded<NodeMessage>(message);
  }
}

/// The first field of a body, if it is a number.
std::optional<std::uint8_t> request_number(std::string_view body) {
  core::CborReader in(body);
  std::uint64_t fields = 0;
  std::uint8_t number = 0;
  if (in.take_array(fields) && core::decode(in, number)) return number;
  return std::nullopt;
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

ports::Task<core::Result<std::string>> NodeRequests::respond(core::Result<std::string> reply) {
  co_return reply;
}

ports::Task<core::Result<std::string>> NodeRequests::send(core::NodeId to, NodeMessage request,
                                                          core::Time timeout) {
  const NodeRequest kind = request.kind;
  std::string message = has_envelope(kind) ? core::encoded(request) : std::move(request.body);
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
  CO_TRY(NodeMessage request, unwrap_request(std::move(message)));
  const auto kind = handlers_.find(request.kind);
  if (kind == handlers_.end()) {
    co_return core::fail(core::Errc::unavailable,
                         "the node is starting or does not support this request");
  }
  auto handler = kind->second.find(std::nullopt);
  if (handler == kind->second.end()) handler = kind->second.find(request_number(request.body));
  if (handler == kind->second.end()) {
    co_return core::fail(core::Errc::conflict, "the request needs a newer release");
  }
  co_return co_await handler->second(from, std::move(request.body));
}

}  // namespace drivers
