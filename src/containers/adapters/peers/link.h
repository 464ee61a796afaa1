#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/ports/signal.h"
#include "containers/adapters/peers/connection.h"
#include "containers/adapters/peers/hub.h"

namespace adapters {

/// One lane to another node: what is sent there waits in it, and it connects when something does.
/// Answers come back on the same connection. Lives as long as one of its coroutines does.
class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  PeerLink(PeerHubPtr hub, core::NodeId to, PeerLane lane, std::string address);

  /// Once, before anything else.
  void start();

  const std::string& address() const { return address_; }

  void post(ports::PeerTopic topic, const std::string& message);
  ports::Task<core::Result<std::string>> ask(ports::PeerTopic topic, std::string question,
                                             core::Time timeout);

  /// For good. Whoever waits for an answer is told.
  void close();

 private:
  struct Outgoing {
    std::string frame;
    core::Time queued{};
    std::uint64_t question = 0;  // 0: a post.
  };
  struct Waiting {
    explicit Waiting(ports::asio::any_io_executor executor) : changed(std::move(executor)) {}
    ports::Signal changed;
    bool is_sent = false;
    std::optional<core::Result<std::string>> answer;
  };

  ports::Task<void> run();
  ports::Task<core::Result<void>> dial(std::shared_ptr<PeerConnection> connection);
  ports::Task<void> pause_after_failure(const core::Error& error);
  ports::Task<void> write_all(std::shared_ptr<PeerConnection> connection);
  ports::Task<void> read_answers(std::shared_ptr<PeerConnection> connection);

  bool enqueue(Outgoing outgoing);
  void drop_old();
  std::vector<std::string> take_batch();
  void answer(std::uint64_t question, core::Result<std::string> text);
  void fail_sent();

  const PeerHubPtr hub_;
  const core::NodeId to_;
  const PeerLane lane_;
  const std::string address_;
  std::shared_ptr<PeerConnection> connection_;  // The one that is used, or in the making.
  bool is_connected_ = false;
  bool is_closed_ = false;
  std::uint64_t failures_ = 0;  // Since it last worked.
  std::string problem_ = "the peer has not responded yet";
  ports::Signal work_;  // Something waits, or this is closed, or the connection broke.
  std::deque<Outgoing> queue_;
  std::size_t queued_bytes_ = 0;
  std::uint64_t last_question_ = 0;
  std::map<std::uint64_t, Waiting> waiting_;
};

}  // namespace adapters
