#include "containers/adapters/peers/tls_peers.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <list>
#include <utility>

#include "base/adapters/await.h"
#include "base/adapters/files/worker_pool.h"
#include "base/core/check.h"
#include "base/ports/concurrency.h"
#include "containers/adapters/peers/frame.h"
#include "containers/adapters/peers/link.h"
#include "containers/adapters/peers/renewal.h"
#include "containers/adapters/peers/session.h"
#include "containers/adapters/peers/usher.h"

namespace adapters {

using core::Errc;
using core::NodeId;
using ports::PeerTopic;

namespace {

namespace asio = boost::asio;
using tcp = asio::ip::tcp;

// Connections that have not said who they are. The oldest goes when there is one more.
constexpr std::size_t kMostStrangers = 100;
constexpr core::Time kAcceptPause = std::chrono::milliseconds(50);

}  // namespace

class TlsPeers::Node : public std::enable_shared_from_this<TlsPeers::Node> {
 public:
  Node(asio::any_io_executor executor, ports::Timers& timers, NodeIdentity identity,
       PeerRoster roster)
      : hub(std::make_shared<PeerHub>(std::move(executor), timers, std::move(identity),
                                      std::move(roster))),
        stopped(hub->executor) {}

  ports::Task<void> accept_all();
  void stop();
  void set_members(std::map<NodeId, std::string> addresses);
  void cut_strangers();
  void drop_stale_links();
  /// Null: there is no such member.
  std::shared_ptr<PeerLink> link_to(NodeId node, PeerTopic topic);
  /// Null: it has not connected.
  std::shared_ptr<PeerSession> session_of(NodeId node, PeerTopic topic) const;

  const PeerHubPtr hub;
  ports::Signal stopped;
  std::optional<tcp::acceptor> acceptor;

 private:
  using ConnectionPtr = std::shared_ptr<PeerConnection>;
  using LaneOf = std::pair<NodeId, PeerLane>;

  ports::Task<void> welcome(ConnectionPtr connection);
  ports::Task<core::Result<PeerHello>> recognize(ConnectionPtr connection,
                                                 std::optional<PeerProof>& proof);
  void refuse(const std::string& address, const core::Error& error);
  void learn_address(const PeerHello& hello);

  std::list<std::weak_ptr<PeerConnection>> strangers_;  // Oldest first.
  std::map<LaneOf, std::weak_ptr<PeerSession>> sessions_;
  std::map<LaneOf, std::shared_ptr<PeerLink>> links_;
  std::map<std::string, core::Time> refusals_;  // That were told of, and when.
  std::uint64_t untold_refusals_ = 0;
};

void TlsPeers::Node::stop() {
  if (hub->is_stopped) return;
  hub->is_stopped = true;
  boost::system::error_code ignored;
  if (acceptor) acceptor->close(ignored);
  for (const auto& stranger : strangers_) {
    if (const auto connection = stranger.lock()) connection->cut();
  }
  for (const auto& [lane, weak] : sessions_) {
    if (const auto session = weak.lock()) session->cut();
  }
  for (const auto& [lane, link] : links_) link->close();
  links_.clear();
  stopped.notify_all();
}

void TlsPeers::Node::set_members(std::map<NodeId, std::string> addresses) {
  for (const auto& [node, address] : addresses) {
    const auto before = hub->members.find(node);
    // What the state has learned since counts again.
    if (before != hub->members.end() && before->second != address) hub->moved.erase(node);
  }
  hub->members = std::move(addresses);
  drop_stale_links();
  cut_strangers();
}

void TlsPeers::Node::drop_stale_links() {
  for (auto at = links_.begin(); at != links_.end();) {
    const std::string* address = hub->address_of(at->first.first);
    if (address != nullptr && *address == at->second->address()) {
      ++at;
      continue;
    }
    at->second->close();
    at = links_.erase(at);
  }
}

/// It says so itself, and has proved who it is.
void TlsPeers::Node::learn_address(const PeerHello& hello) {
  const std::string* known = hub->address_of(hello.node);
  if (hello.address.empty() || known == nullptr || *known == hello.address) return;
  spdlog::info("the address of {} changed to {} from {}", name_of(hello.node), hello.address,
               *known);
  hub->moved[hello.node] = hello.address;
  drop_stale_links();
}

void TlsPeers::Node::cut_strangers() {
  for (const auto& [lane, weak] : sessions_) {
    const auto session = weak.lock();
    if (session && !hub->may_talk(session->from(), session->key())) session->cut();
  }
}

std::shared_ptr<PeerLink> TlsPeers::Node::link_to(NodeId node, PeerTopic topic) {
  const std::string* address = hub->address_of(node);
  if (address == nullptr || node == hub->identity.node || hub->is_stopped) return nullptr;
  const LaneOf lane(node, lane_of(topic));
  std::shared_ptr<PeerLink>& link = links_[lane];
  if (!link) {
    link = std::make_shared<PeerLink>(hub, node, lane.second, *address);
    link->start();
  }
  return link;
}

std::shared_ptr<PeerSession> TlsPeers::Node::session_of(NodeId node, PeerTopic topic) const {
  const auto found = sessions_.find({node, lane_of(topic)});
  return found == sessions_.end() ? nullptr : found->second.lock();
}

ports::Task<void> TlsPeers::Node::accept_all() {
  const auto self = shared_from_this();
  while (!hub->is_stopped) {
    tcp::socket socket(hub->executor);
    const auto [error] = co_await acceptor->async_accept(socket, kAwait);
    if (hub->is_stopped) break;
    if (error) {  // Out of descriptors or memory: wait for connections to end instead of spinning.
      co_await hub->timers.sleep_until(hub->timers.now() + kAcceptPause);
      continue;
    }
    strangers_.remove_if([](const auto& stranger) { return stranger.expired(); });
    if (strangers_.size() >= kMostStrangers) {
      if (const auto oldest = strangers_.front().lock()) oldest->cut();
      strangers_.pop_front();
    }
    auto connection =
        std::make_shared<PeerConnection>(std::move(socket), hub->tls, hub->timers.wall_now());
    strangers_.push_back(connection);
    ports::spawn(hub->executor, welcome(std::move(connection)));
  }
}

/// One line a second at most, and the same one only once in ten minutes: who knocks may do so
/// often, and for days.
void TlsPeers::Node::refuse(const std::string& address, const core::Error& error) {
  const core::Time now = hub->timers.now();
  std::erase_if(refusals_,
                [now](const auto& told) { return now >= told.second + std::chrono::minutes(10); });
  const auto is_recent = [now](const auto& told) {
    return now < told.second + std::chrono::seconds(1);
  };
  if (std::any_of(refusals_.begin(), refusals_.end(), is_recent) ||
      !refusals_.try_emplace(address + error.context, now).second) {
    untold_refusals_ += 1;
    return;
  }
  const std::string others =
      untold_refusals_ == 0 ? "" : fmt::format(" ({} more were refused)", untold_refusals_);
  untold_refusals_ = 0;
  spdlog::warn("refused a connection from {}: {}{}", address, error.context, others);
}

ports::Task<core::Result<PeerHello>> TlsPeers::Node::recognize(ConnectionPtr connection,
                                                               std::optional<PeerProof>& proof) {
  CO_TRY_VOID(co_await connection->shake_hands(asio::ssl::stream_base::server));
  CO_TRY(proof, proof_of(connection->stream()));
  hub->notice(proof);
  CO_TRY(const PeerFrame frame, co_await connection->read(kLongestHello));
  if (frame.head.kind != FrameKind::hello) {
    co_return core::fail(Errc::invalid, "the peer did not begin with a handshake");
  }
  CO_TRY(const PeerHello hello, parse_hello(frame.payload));
  if (hello.wish != PeerWish::join) CO_TRY_VOID(hub->check(hello, proof));
  if (hello.wish == PeerWish::join && hello.cluster == hub->identity.cluster &&
      hello.generation >= hub->identity.generation) {
    co_return core::fail(Errc::conflict, "this machine has already joined the cluster",
                         "if its node was removed, empty its data_dir and repeat the command");
  }
  if (hello.wish == PeerWish::talk && hello.lane > static_cast<std::uint8_t>(PeerLane::bulk)) {
    co_return core::fail(Errc::invalid,
                         "the peer requested a connection type that this release does not support");
  }
  co_return hello;
}

ports::Task<void> TlsPeers::Node::welcome(ConnectionPtr connection) {
  const auto self = shared_from_this();
  boost::system::error_code ignored;
  const auto there = connection->stream().next_layer().remote_endpoint(ignored);
  const std::string address = there.address().to_string();
  connection->expect_within(kHandshakeLimit);
  std::optional<PeerProof> proof;
  const core::Result<PeerHello> hello = co_await recognize(connection, proof);
  if (hub->is_stopped) co_return;
  std::vector<std::string> reply;
  if (!hello) {
    refuse(address, hello.error());
    reply.push_back(
        make_frame(FrameHead{.kind = FrameKind::failure}, encode_failure(hello.error())));
    (void)co_await connection->write(std::move(reply));
    connection->cut();
    co_return;
  }
  const auto lane = static_cast<PeerLane>(hello->lane);
  reply.push_back(make_frame(FrameHead{.kind = FrameKind::hello},
                             encode_hello(hub->hello(PeerWish::talk, lane))));
  const core::Result<void> greeted = co_await connection->write(std::move(reply));
  connection->relax();
  if (!greeted || hub->is_stopped) co_return;
  if (hello->wish != PeerWish::talk) {
    co_await usher_in(hub, connection, hello->wish, std::move(proof));
    connection->cut();
    co_return;
  }
  strangers_.remove_if([&](const auto& stranger) { return stranger.lock() == connection; });
  // It may have been removed since it was looked at.
  if (!hub->may_talk(hello->node, proof->certificate.key)) {
    connection->cut();
    co_return;
  }
  learn_address(*hello);
  const auto session =
      std::make_shared<PeerSession>(hub, connection, hello->node, proof->certificate.key);
  std::weak_ptr<PeerSession>& place = sessions_[{hello->node, lane}];
  if (const auto older = place.lock()) older->cut();  // Its node has given it up.
  place = session;
  co_await session->run();
}

TlsPeers::TlsPeers(asio::any_io_executor executor, ports::Timers& timers, NodeIdentity identity,
                   PeerRoster roster)
    : node_(std::make_shared<Node>(std::move(executor), timers, std::move(identity),
                                   std::move(roster))),
      disk_(std::make_unique<WorkerPool>(std::size_t{1})) {}

TlsPeers::~TlsPeers() {
  node_->stop();
}

core::Result<std::uint16_t> TlsPeers::listen(const std::string& host, std::uint16_t port) {
  boost::system::error_code error;
  const auto address = asio::ip::make_address(host, error);
  if (error) return core::fail(Errc::unavailable, fmt::format("{} is not an IP address", host));
  const tcp::endpoint endpoint(address, port);
  tcp::acceptor acceptor(node_->hub->executor);
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error) {
    const bool is_taken = error == asio::error::address_in_use;
    return core::fail(is_taken ? Errc::conflict : Errc::unavailable,
                      fmt::format("cannot listen on {}:{}: {}", host, port, error.message()));
  }
  const std::uint16_t given = acceptor.local_endpoint().port();
  node_->acceptor.emplace(std::move(acceptor));
  if (!address.is_unspecified()) {
    const std::string named =
        address.is_v6() ? "[" + address.to_string() + "]" : address.to_string();
    node_->hub->own_address = fmt::format("{}:{}", named, given);
  }
  return given;
}

void TlsPeers::serve() {
  CHECK(node_->acceptor);
  ports::spawn(node_->hub->executor, node_->accept_all());
}

void TlsPeers::stop() {
  node_->stop();
}

const NodeIdentity& TlsPeers::identity() const {
  return node_->hub->identity;
}

ports::Task<void> TlsPeers::run_renewal(std::string data_dir) {
  const auto node = node_;  // Whose signal is waited for.
  co_await adapters::run_renewal(node->hub, node->stopped, *disk_, std::move(data_dir));
}

void TlsPeers::set_members(std::map<NodeId, std::string> addresses) {
  node_->set_members(std::move(addresses));
}

void TlsPeers::set_newest(NodeId newest) {
  node_->hub->newest = newest;
  node_->cut_strangers();
}

void TlsPeers::post(NodeId to, PeerTopic topic, std::string message) {
  if (const auto link = node_->link_to(to, topic)) {
    link->post(topic, message);
  } else if (const auto session = node_->session_of(to, topic);
             session && to > node_->hub->newest) {
    session->post(topic, message);
  }
}

ports::Task<core::Result<std::string>> TlsPeers::ask(NodeId to, PeerTopic topic,
                                                     std::string question, core::Time timeout) {
  const auto node = node_;
  const std::shared_ptr<PeerLink> link = node->link_to(to, topic);
  if (!link) {
    co_return core::fail(Errc::unavailable, name_of(to) + " is not a peer of this node");
  }
  co_return co_await link->ask(topic, std::move(question), timeout);
}

void TlsPeers::on_post(PeerTopic topic, Reader reader) {
  if (reader) {
    node_->hub->readers[topic] = std::move(reader);
  } else {
    node_->hub->readers.erase(topic);
  }
}

void TlsPeers::on_ask(PeerTopic topic, Answerer answerer) {
  if (answerer) {
    node_->hub->answerers[topic] = std::move(answerer);
  } else {
    node_->hub->answerers.erase(topic);
  }
}

}  // namespace adapters
