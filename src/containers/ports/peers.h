#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"

namespace ports {

/// What a message is about, and who hears it. Sent as it is: numbers stay.
enum class PeerTopic : std::uint8_t {
  raft = 1,      // Of the library that keeps the log.
  proposal = 2,  // Entries for the leader to append.
  beat = 3,      // Between the leader and each node: evidence of a quorum.
  probe = 4,     // Whether a node's loops work, and what it runs.
  snapshot = 5,  // Long raft messages, which must not hold up the others.
  node = 6,      // What only that node can tell: an instance's logs.
};

/// The other nodes of a container cluster: messages of bounded size over connections that both
/// sides have proved their identity on. Nothing is stored, and whatever waits for a connection for
/// long is dropped: it is old by then (rule Q41).
///
/// Called from one thread. containers/adapters/peers (mutual TLS) and sim/containers/peers.h
/// implement it.
class Peers {
 public:
  using Reader = std::function<void(core::NodeId from, std::string message)>;
  using Answerer =
      std::function<Task<core::Result<std::string>>(core::NodeId from, std::string question)>;

  Peers() = default;
  Peers(const Peers&) = delete;
  Peers& operator=(const Peers&) = delete;
  virtual ~Peers() = default;

  /// Where each node is, by number. Others are neither reached nor listened to: a node that is left
  /// out is cut off at once. Replaces what was known.
  virtual void set_members(std::map<core::NodeId, std::string> addresses) = 0;

  /// The highest number that was ever given to a node, as far as this one knows; at first it lets
  /// in no strangers. Whoever has a higher one joined while this node was away, and is heard and
  /// answered: it may be the leader, and the only one who can tell.
  virtual void set_newest(core::NodeId newest) = 0;

  /// Sends and forgets. May be lost or doubled; of one topic and one pair of nodes, never
  /// reordered.
  virtual void post(core::NodeId to, PeerTopic topic, std::string message) = 0;

  /// Asks and waits for the answer, at most for `timeout`.
  ///
  /// unavailable: it was not sent. unknown: it was, and no answer came. Errors of the other side's
  /// Answerer come as they are.
  virtual Task<core::Result<std::string>> ask(core::NodeId to, PeerTopic topic,
                                              std::string question, core::Time timeout) = 0;

  /// Who hears what is posted, and who answers what is asked, of one topic. Before anything comes;
  /// an empty one takes the topic off again.
  virtual void on_post(PeerTopic topic, Reader reader) = 0;
  virtual void on_ask(PeerTopic topic, Answerer answerer) = 0;
};

/// No node has a higher number.
constexpr core::NodeId kNewestNode{0xFFFFFFFF};

/// The longest message or answer.
constexpr std::size_t kLongestPeerMessage = std::size_t{64} << 20;

}  // namespace ports
