#include "sim/streams/cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <type_traits>
#include <utility>

namespace sim {
namespace {

// Who is sent on more often asks again later.
constexpr int kHops = 5;
constexpr int kAddresses = 3;
// Percent of requests that go where the last one of that stream ended.
constexpr std::uint64_t kStaysThere = 60;

// A deletion or a trim waits this long for the stores, and then succeeds without them.
constexpr core::Time kBestEffortWait = std::chrono::seconds(3);

template <class T>
constexpr bool kIsBestEffort =
    std::is_same_v<T, drivers::DeleteStatus> || std::is_same_v<T, drivers::TrimStatus>;

template <class T>
bool acknowledges_change(const T& reply) {
  if constexpr (kIsBestEffort<T>) return reply == T::done;
  if constexpr (std::is_same_v<T, stream::CreateReply>) {
    return reply.status == stream::CreateStatus::created;
  }
  if constexpr (std::is_same_v<T, stream::AppendReply>) {
    return reply.status == stream::AppendStatus::appended;
  }
  return false;
}

/// Whether a response only reports the state of the node.
template <class T>
bool reports_state(const core::Result<T>& response) {
  if (response) return !acknowledges_change(*response);
  const core::Errc code = response.error().code;
  return code == core::Errc::not_found || code == core::Errc::corrupt;
}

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
                               timers_, shared.local_wals != nullptr ? nullptr : &shared.lease},
               node, std::move(options)) {}

/// A process remembers what it did with logs; the next one does not.
ports::WalStore& ClusterNode::begin_wals(const ClusterWorld& shared) {
  if (shared.local_wals != nullptr) return *shared.local_wals;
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

void Cluster::supersede_nodes() {
  recoveries_ += 1;
  for (const auto& node : nodes_) node->process().is_superseded = true;
}

/// `recoveries`: their number when the client sent the request to its first node.
template <class T>
Cluster::Answer<T> Cluster::ask_node(StreamNode& node, Request<T> request,
                                     std::uint64_t recoveries) {
  const ClusterNode& host = *find(node.id());
  const std::uint64_t failures = host.store_failures();
  const core::Time began = shared_.world.now();
  const bool was_superseded = node.is_superseded;
  if (was_superseded && node.is_up()) superseded_requests_ += 1;
  auto answer = co_await request(node);
  const bool is_stale = was_superseded || recoveries != recoveries_;
  if (is_stale && reports_state(answer)) {
    co_return core::fail(core::Errc::unknown, "the node is superseded");
  }
  const bool lacked_stores =
      host.store_failures() != failures || shared_.world.now() - began >= kBestEffortWait;
  if (kIsBestEffort<T> && answer && expects_recoveries_ && lacked_stores) {
    co_return core::fail(core::Errc::unknown, "the stores failed during the request");
  }
  const bool is_change = answer && acknowledges_change(*answer);
  if (is_change && !std::is_same_v<T, stream::AppendReply>) on_change_acknowledged();
  co_return answer;
}

template <class T>
Cluster::Answer<T> Cluster::ask(std::string name, Request<T> request) {
  const std::uint64_t recoveries = recoveries_;
  const auto known = served_by_.find(name);
  const bool stays = known != served_by_.end() && shared_.world.random().chance(kStaysThere);
  StreamNode* node = stays ? known->second : &any().process();
  for (int hop = 0; hop < kHops; ++hop) {
    // One that is down refuses the connection: clients have other addresses.
    for (int tries = 0; node->is_down() && tries < kAddresses; ++tries) node = &any().process();
    auto answer = co_await ask_node<T>(*node, request, recoveries);
    const bool is_sent_on = !answer && answer.error().code == core::Errc::elsewhere;
    if (!is_sent_on) {
      if (answer) served_by_[name] = node;
      co_return answer;
    }
    node = at_address(std::string(answer.error().address()));
    if (node == nullptr) {
      co_return core::fail(core::Errc::corrupt, "unknown address: " + answer.error().context);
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
