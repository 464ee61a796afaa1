#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "base/ports/timers.h"
#include "containers/adapters/identity/node_identity.h"
#include "containers/adapters/peers/admission.h"
#include "containers/ports/peers.h"

namespace adapters {

class WorkerPool;

/// The other nodes over TCP and mutual TLS 1.3: one port a node, on which nodes also join.
/// docs/internals/peers.md has what is sent. Everything runs on `executor`, one thread.
///
///     listen -> set_members, on_post, on_ask -> serve -> ... -> stop
class TlsPeers final : public ports::Peers {
 public:
  /// What the state knows is asked of `roster`.
  TlsPeers(ports::asio::any_io_executor executor, ports::Timers& timers, NodeIdentity identity,
           PeerRoster roster);
  ~TlsPeers() override;

  /// Takes the port (0: any free one) and returns it. conflict: somebody else has it. unavailable:
  /// the address cannot be had.
  core::Result<std::uint16_t> listen(const std::string& host, std::uint16_t port);

  /// Answers from now on.
  void serve();

  /// Hangs up on everybody and listens no more. Frames that wait end soon after.
  void stop();

  const NodeIdentity& identity() const;

  /// Keeps the certificate fresh and `data_dir` up to date, and fetches the authority's key once
  /// the state says that this node is a voter, and takes the steps of a rotation of keys (rules
  /// Q17, Q32). Returns after stop().
  ports::Task<void> run_renewal(std::string data_dir);

  void set_members(std::map<core::NodeId, std::string> addresses) override;
  void set_newest(core::NodeId newest) override;
  void post(core::NodeId to, ports::PeerTopic topic, std::string message) override;
  ports::Task<core::Result<std::string>> ask(core::NodeId to, ports::PeerTopic topic,
                                             std::string question, core::Time timeout) override;
  void on_post(ports::PeerTopic topic, Reader reader) override;
  void on_ask(ports::PeerTopic topic, Answerer answerer) override;

 private:
  class Node;
  std::shared_ptr<Node> node_;
  std::unique_ptr<WorkerPool> disk_;  // For run_renewal(); is over before the executor is.
};

}  // namespace adapters
