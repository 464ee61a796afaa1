#include "containers/adapters/peers/visit.h"

#include <boost/asio/this_coro.hpp>
#include <memory>
#include <utility>
#include <vector>

#include "containers/adapters/peers/connection.h"
#include "containers/adapters/peers/frame.h"
#include "containers/adapters/peers/tls.h"

namespace adapters {

namespace asio = boost::asio;

ports::Task<core::Result<std::string>> visit(ports::Timers& timers, NodeIdentity self,
                                             std::string address, ports::PeerTopic topic) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  CO_TRY(std::shared_ptr<TlsContext> context, make_member_context(self));
  const auto connection = std::make_shared<PeerConnection>(asio::ip::tcp::socket(executor),
                                                           std::move(context), timers.wall_now());
  connection->expect_within(kHandshakeLimit);
  CO_TRY_VOID(co_await connection->connect(std::move(address)));
  CO_TRY_VOID(co_await connection->shake_hands(asio::ssl::stream_base::client));
  PeerHello hello;
  hello.cluster = self.cluster;
  hello.generation = self.generation;
  hello.node = self.node;
  CO_TRY_VOID(co_await exchange_hellos(connection, hello));
  connection->expect_within(kHandshakeLimit);
  std::vector<std::string> frames;
  frames.push_back(
      make_frame(FrameHead{.kind = FrameKind::question, .topic = topic, .number = 1}, ""));
  CO_TRY_VOID(co_await connection->write(std::move(frames)));
  const core::Result<PeerFrame> answer = co_await connection->read(ports::kLongestPeerMessage);
  connection->cut();
  co_return answer && answer->head.kind == FrameKind::answer ? answer->payload : std::string();
}

}  // namespace adapters
