#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/core/random.h"
#include "base/ports/timers.h"
#include "containers/ports/peers.h"

namespace sim {

namespace asio = boost::asio;

/// What goes wrong on the way from one node to another; the way back has faults of its own.
struct PeerFaults {
  bool is_cut = false;        // Nothing arrives, what is under way included.
  std::uint64_t lost = 0;     // Percent of messages, questions and answers too.
  std::uint64_t doubled = 0;  // Percent of posts.
  core::Time least_latency = std::chrono::microseconds(100);
  core::Time most_latency = std::chrono::milliseconds(1);
};

/// The network between nodes in one process. Knows time only by `timers`, so that it works in the
/// simulated world and, with adapters::AsioTimers, on any single thread of a test.
///
/// Kept by the world: it outlives the nodes.
class PeerNet {
 public:
  PeerNet(ports::Timers& timers, core::Random& random) : timers_(timers), random_(random) {}
  PeerNet(const PeerNet&) = delete;
  PeerNet& operator=(const PeerNet&) = delete;

  PeerFaults& faults(core::NodeId from, core::NodeId to) { return faults_[{from, to}]; }

  /// Both ways at once.
  void set_cut(core::NodeId one, core::NodeId other, bool is_cut);

  /// A node whose cable is pulled: nothing leaves or reaches it, whatever `faults` say.
  void set_isolated(core::NodeId node, bool is_isolated);

  /// Nodes of two generations of a cluster do not listen to each other; all begin in the first.
  void set_generation(core::NodeId node, std::uint64_t generation);

  /// Whether what one sends now comes to the other's machine, and to the other.
  bool reaches(core::NodeId from, core::NodeId to);
  bool carries(core::NodeId from, core::NodeId to);

 private:
  friend class SimPeers;
  struct Letter;
  struct Mailbox;
  using MailboxPtr = std::shared_ptr<Mailbox>;

  MailboxPtr find(core::NodeId node) const;
  /// Whether a connection would stand: both run, know each other, and hear each other.
  bool connects(core::NodeId one, core::NodeId other);
  void send(Letter letter);

  static ports::Task<void> deliver(std::weak_ptr<Mailbox> to, ports::Timers& timers,
                                   std::pair<core::NodeId, ports::PeerTopic> lane, core::Time due);
  static ports::Task<void> answer(std::weak_ptr<Mailbox> at, Letter question);
  static ports::Task<core::Result<std::string>> ask(std::weak_ptr<Mailbox> from,
                                                    ports::Timers& timers, Letter question,
                                                    core::Time timeout);

  ports::Timers& timers_;
  core::Random& random_;
  std::map<std::pair<core::NodeId, core::NodeId>, PeerFaults> faults_;
  std::set<core::NodeId> isolated_;
  std::map<core::NodeId, std::uint64_t> generations_;
  std::map<core::NodeId, std::weak_ptr<Mailbox>> mailboxes_;
  std::uint64_t last_question_ = 0;
};

/// One life of one node on the network. What comes for it runs on `executor`, as what is asked here
/// must. Addresses mean nothing here; whoever has the number is the member.
class SimPeers final : public ports::Peers {
 public:
  SimPeers(PeerNet& net, core::NodeId self, asio::any_io_executor executor);

  void set_members(std::map<core::NodeId, std::string> addresses) override;
  void set_newest(core::NodeId newest) override;
  void post(core::NodeId to, ports::PeerTopic topic, std::string message) override;
  ports::Task<core::Result<std::string>> ask(core::NodeId to, ports::PeerTopic topic,
                                             std::string question, core::Time timeout) override;
  void on_post(ports::PeerTopic topic, Reader reader) override;
  void on_ask(ports::PeerTopic topic, Answerer answerer) override;

 private:
  PeerNet::MailboxPtr mailbox_;
};

}  // namespace sim
