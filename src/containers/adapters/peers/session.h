#pragma once

#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "base/ports/signal.h"
#include "containers/adapters/peers/connection.h"
#include "containers/adapters/peers/hub.h"

namespace adapters {

/// What another node sends here on one of its lanes. Begins after both hellos.
class PeerSession : public std::enable_shared_from_this<PeerSession> {
 public:
  PeerSession(PeerHubPtr hub, std::shared_ptr<PeerConnection> connection, core::NodeId from,
              std::string key);

  core::NodeId from() const { return from_; }
  const std::string& key() const { return key_; }  // Fingerprint, as proved.

  /// Hands out what comes, until the connection ends.
  ports::Task<void> run();
  void cut();

  /// Goes back on this connection: for a node whose address is not known yet.
  void post(ports::PeerTopic topic, const std::string& message);

 private:
  void send(std::string frame);
  ports::Task<void> answer(PeerFrame question);
  ports::Task<void> write_all();

  const PeerHubPtr hub_;
  const std::shared_ptr<PeerConnection> connection_;
  const core::NodeId from_;
  const std::string key_;
  ports::Signal work_;
  std::deque<std::string> frames_;  // On their way back.
  std::size_t held_ = 0;            // Bytes of questions under way and of answers that wait.
  std::size_t under_way_ = 0;
};

}  // namespace adapters
