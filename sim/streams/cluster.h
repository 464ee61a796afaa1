#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/core/random.h"
#include "sim/base/log.h"
#include "sim/base/timers.h"
#include "sim/streams/lease.h"
#include "sim/streams/store.h"
#include "sim/streams/store_link.h"
#include "sim/streams/stream_node.h"

namespace sim {

/// Makes the write-ahead logs of one life of one node, over its way to the store that all share.
using WalMaker = std::function<std::unique_ptr<ports::WalStore>(
    ports::SegmentStore& store, ports::Timers& timers, core::Random random)>;

/// What all nodes of a cluster share. Outlives them.
struct ClusterWorld {
  SimWorld& world;
  SimLogStore& log;
  SimStore& store;
  SimLeaseStore& lease;
  WalMaker make_wals;
  /// If set, the only node runs without a lease and keeps its WALs here.
  ports::WalStore* local_wals = nullptr;
};

/// One node of a simulated cluster, with ways of its own to all that is shared.
class ClusterNode {
 public:
  ClusterNode(const ClusterWorld& shared, core::NodeId node, StreamNodeOptions options);

  StreamNode& process() { return process_; }
  SimTimers& timers() { return timers_; }
  StoreLink& objects() { return objects_; }
  StoreLink& wal_objects() { return wal_objects_; }
  std::uint64_t store_failures() const { return objects_.failures() + wal_objects_.failures(); }

 private:
  ports::WalStore& begin_wals(const ClusterWorld& shared);

  SimTimers timers_;
  StoreLink objects_;
  StoreLink wal_objects_;
  std::unique_ptr<ports::WalStore> wals_;
  StreamNode process_;
};

/// Nodes that share one command log, one object store and one lease, as clients reach them: by any
/// of them, going on where it sends them.
class Cluster final : public StreamAccess {
 public:
  Cluster(ClusterWorld shared, std::size_t nodes, const StreamNodeOptions& options);

  const ClusterWorld& shared() const { return shared_; }
  std::size_t size() const { return nodes_.size(); }
  ClusterNode& node(std::size_t i) { return *nodes_[i]; }
  /// Null: there is none of that id.
  ClusterNode* find(core::NodeId id);
  ClusterNode& any();

  Answer<stream::CreateReply> create(stream::CreateRequest request) override;
  Answer<stream::AppendReply> append(stream::AppendRequest request) override;
  Answer<stream::ReadReply> read(stream::ReadRequest request) override;
  Answer<stream::StreamFacts> facts(std::string name) override;
  Answer<drivers::DeleteStatus> remove(std::string name) override;
  Answer<drivers::TrimStatus> trim(std::string name, core::Offset start) override;
  /// At any one node: it has the stream, or says at once that it is gone.
  Answer<bool> follow(std::string name, std::weak_ptr<drivers::TailListener> listener,
                      std::function<void(core::StreamId)> found) override;
  std::uint64_t lives() const override;

  std::uint64_t redirects() const { return redirects_; }
  /// Hears of each append that a node acknowledged, as that life's.
  std::function<void(const stream::AppendRequest&, core::Life)> on_appended =
      [](const stream::AppendRequest&, core::Life) {};
  /// Called when a client receives the acknowledgement of a creation, a deletion or a trim.
  std::function<void()> on_change_acknowledged = [] {};

  /// From now on, clients do not receive responses that a recovery is allowed to contradict: those
  /// to a deletion or a trim during which the node's stores failed or took 3 s.
  void expect_recoveries() { expects_recoveries_ = true; }
  /// A recovery has replaced the command log of all nodes. Their state is stale, so clients receive
  /// only their acknowledgements of changes, which must still hold.
  void supersede_nodes();
  std::uint64_t recoveries() const { return recoveries_; }
  /// How many requests reached a running node that was superseded.
  std::uint64_t superseded_requests() const { return superseded_requests_; }

 private:
  template <class T>
  using Request = std::function<Answer<T>(StreamNode&)>;

  template <class T>
  Answer<T> ask(std::string name, Request<T> request);
  template <class T>
  Answer<T> ask_node(StreamNode& node, Request<T> request, std::uint64_t recoveries);
  StreamNode* at_address(const std::string& address);

  ClusterWorld shared_;
  std::vector<std::unique_ptr<ClusterNode>> nodes_;
  std::map<std::string, StreamNode*> served_by_;  // Streams, when a client last asked.
  std::uint64_t redirects_ = 0;
  bool expects_recoveries_ = false;
  std::uint64_t recoveries_ = 0;
  std::uint64_t superseded_requests_ = 0;
};

}  // namespace sim
