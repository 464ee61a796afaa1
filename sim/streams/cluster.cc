#include "sim/streams/cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace sim {
namespace {

// Who is sent on more often asks again later.
constexpr int kHops = 5;
constexpr int kAddresses = 3;
// Percent of requests that go where the last one of that stream ended.
constexpr std::uint64_t kStaysThere = 60;

std::string address_of(core::NodeId node) {
  return fmt::format("http://node-{}", raw(node));
}

}  // namespace

ClusterNode::ClusterNode(const ClusterWorld& shared, core::NodeId node, StreamNodeOptions options)
    : timers_(shared.world),
      objects_(shared.world, shared.store),
      wal_objects_(shared.world, shared.store),
      process_(StreamNodePorts{shared.world, shared.log, objects_,
                               [this, shared]() -> ports::WalStore& { return begin_wals(shared); },
                               timers_, &shared.lease},
               node, std::move(options)) {}

/// A process remembers what it did with logs; the next one does not.
ports::WalStore& ClusterNode::begin_wals(const ClusterWorld& shared) {
  wals_ = shared.make_wals(wal_objects_, timers_, core::Random(shared.world.random().next()));
  return *wals_;
}

Cluster::Cluster(ClusterWorld shared, std::size_t nodes, const StreamNodeOptions& options)
    : shared_(std::move(shared)) {
  for (std::size_t i = 0; i < nodes; ++i) {
    const core::NodeId id{static_cast<std::uint32_t>(i + 1)};
    StreamNodeOptions its = options;
    its.address = address_of(id);
    its.slots = static_cast<std::uint32_t>(1 + shared_.world.random().below(3));
    nodes_.push_back(std::make_unique<ClusterNode>(shared_, id, std::move(its)));
  }
}

ClusterNode* Cluster::find(core::NodeId id) {
  const auto found = std::find_if(nodes_.begin(), nodes_.end(),
                                  [id](const auto& node) { return node->process().id() == id; });
  return found == nodes_.end() ? nullptr : found->get();
}

ClusterNode& Cluster::any() {
  return *nodes_[shared_.world.random().below(nodes_.size())];
}

StreamNode* Cluster::at_address(const std::string& address) {
  for (const auto& node : nodes_) {
    if (address_of(node->process().id()) == address) return &node->process();
  }
  return nullptr;
}

std::uint64_t Cluster::lives() const {
  std::uint64_t sum = 0;
  for (const auto& node : nodes_) sum += node->process().lives();
  return sum;
}

template <class T>
Cluster::Answer<T> Cluster::ask(std::string name, Request<T> request) {
  const auto known = served_by_.find(name);
  const bool stays = known != served_by_.end() && shared_.world.random().chance(kStaysThere);
  StreamNode* node = stays ? known->second : &any().process();
  for (int hop = 0; hop < kHops; ++hop) {
    // One that is down refuses the connection: clients have other addresses.
    for (int tries = 0; node->is_down() && tries < kAddresses; ++tries) node = &any().process();
    auto answer = co_await request(*node);
    const bool is_sent_on = !answer && answer.error().code == core::Errc::elsewhere;
    if (!is_sent_on) {
      if (answer) served_by_[name] = node;
      co_return answer;
    }
    node = at_address(answer.error().context);
    if (node == nullptr) {
      co_return core::fail(core::Errc::corrupt, "sent to '" + answer.error().context + "'");
    }
    redirects_ += 1;
  }
  co_return core::fail(core::Errc::unavailable, "sent on too often");
}

Cluster::Answer<stream::CreateReply> Cluster::create(stream::CreateRequest request) {
  const std::string name = request.name;
  return ask<stream::CreateReply>(
      name, [request = std::move(request)](StreamNode& node) { return node.create(request); });
}

Cluster::Answer<stream::AppendReply> Cluster::append(stream::AppendRequest request) {
  auto last = std::make_shared<core::Life>();
  const stream::AppendRequest sent = request;
  Request<stream::AppendReply> one = [request = std::move(request), last](StreamNode& node) {
    *last = node.life();
    return node.append(request);
  };
  const std::string name = sent.name;
  auto answer = co_await ask<stream::AppendReply>(name, std::move(one));
  const bool is_new = answer && answer->status == stream::AppendStatus::appended;
  if (is_new && sent.batch.records > 0) on_appended(sent, *last);
  co_return answer;
}

Cluster::Answer<stream::ReadReply> Cluster::read(stream::ReadRequest request) {
  const std::string name = request.name;
  return ask<stream::ReadReply>(
      name, [request = std::move(request)](StreamNode& node) { return node.read(request); });
}

Cluster::Answer<stream::StreamFacts> Cluster::facts(std::string name) {
  return ask<stream::StreamFacts>(name, [name](StreamNode& node) { return node.facts(name); });
}

Cluster::Answer<drivers::DeleteStatus> Cluster::remove(std::string name) {
  return ask<drivers::DeleteStatus>(name, [name](StreamNode& node) { return node.remove(name); });
}

Cluster::Answer<drivers::TrimStatus> Cluster::trim(std::string name, core::Offset start) {
  return ask<drivers::TrimStatus>(
      name, [name, start](StreamNode& node) { return node.trim(name, start); });
}

Cluster::Answer<bool> Cluster::follow(std::string name,
                                      std::weak_ptr<drivers::TailListener> listener,
                                      std::function<void(core::StreamId)> found) {
  const auto known = served_by_.find(name);
  const bool stays = known != served_by_.end() && shared_.world.random().chance(kStaysThere);
  StreamNode& node = stays ? *known->second : any().process();
  return node.follow(std::move(name), std::move(listener), std::move(found));
}

}  // namespace sim
