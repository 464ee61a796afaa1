#include "containers/adapters/raft/raft_parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "base/adapters/files/worker_pool.h"
#include "base/core/encoding/fixed.h"
#include "base/ports/concurrency.h"

namespace adapters {

namespace asio = ports::asio;
using core::Errc;
using core::Index;
using core::NodeId;
using ports::PeerTopic;
using ports::Task;

RaftLog::Parts::Parts(asio::any_io_executor logic, ports::Peers& others, ports::Timers& clock,
                      RaftOptions chosen, std::unique_ptr<RaftRunner> place)
    : executor(std::move(logic)),
      peers(others),
      timers(clock),
      options(std::move(chosen)),
      grown(executor),
      door(std::make_shared<Door>(Door{this})),
      runner(std::move(place)) {}

RaftLog::Parts::~Parts() {
  peers.on_post(PeerTopic::raft, {});
  peers.on_ask(PeerTopic::proposal, {});
  peers.on_ask(PeerTopic::snapshot, {});
  door->parts = nullptr;
}

core::Result<void> RaftLog::Parts::start() {
  TRY_VOID(runner->start(log, world(), [this](const RaftMember& member) { publish(member); }));
  listen();
  return {};
}

// ---- from the member's thread ----------------------------------------------------------------

RaftWorld RaftLog::Parts::world() {
  RaftWorld made;
  made.post = [to_logic = executor, open = door](NodeId to, std::string message) {
    asio::post(to_logic, [open, to, message = std::move(message)]() mutable {
      if (open->parts) open->parts->peers.post(to, PeerTopic::raft, std::move(message));
    });
  };
  made.send_snapshot = [to_logic = executor, open = door](NodeId to, SnapshotHead head,
                                                          std::string bytes,
                                                          std::function<void(bool)> done) {
    ports::spawn(to_logic,
                 send_snapshot(open, to, std::move(head), std::move(bytes), std::move(done)));
  };
  made.on_fatal = options.on_fatal;
  return made;
}

void RaftLog::Parts::publish(const RaftMember& member) {
  if (!bulletin.publish(member, log.last(), timers.now())) return;
  // Once until it was heard: events come by the thousand.
  if (is_telling.exchange(true)) return;
  asio::post(executor, [open = door] {
    if (open->parts) open->parts->notice();
  });
}

void RaftLog::Parts::notice() {
  is_telling = false;
  grown.notify_all();
  ports::Standing standing = bulletin.standing();
  standing.committed = {};
  standing.alive_at = {};
  if (standing == told) return;
  told = std::move(standing);
  if (listener) listener();
}

// ---- appending -------------------------------------------------------------------------------

template <class T, class Begin>
Task<core::Result<T>> RaftLog::Parts::ask_member(Begin begin) {
  using Outcome = core::Result<T>;
  return asio::async_initiate<const asio::use_awaitable_t<>, void(Outcome)>(
      [this](auto handler, Begin taken) {
        // Shared, because a std::function can be copied; answered once.
        auto waiter = std::make_shared<std::shared_ptr<Waiter<Outcome>>>(
            Waiter<Outcome>::make(std::move(handler)));
        runner->post([waiter, taken = std::move(taken)](RaftMember& member) mutable {
          taken(member, [waiter](Outcome outcome) {
            Waiter<Outcome>::answer(std::move(*waiter), std::move(outcome));
          });
        });
      },
      asio::use_awaitable, std::move(begin));
}

Task<core::Result<Index>> RaftLog::Parts::propose(std::string batch, ports::LogSpace space) {
  auto begin = [this, batch = std::move(batch), space, place = runner.get()](
                   RaftMember& member, RaftMember::Answer<Index> answer) mutable {
    if (space == ports::LogSpace::ordinary && !place->has_room()) {
      return answer(
          core::fail(Errc::full, fmt::format("the disk that holds {} is almost full; free some "
                                             "space, and the node will resume automatically",
                                             options.directory)));
    }
    member.propose(std::move(batch), std::move(answer));
  };
  return ask_member<Index>(std::move(begin));
}

Task<core::Result<Index>> RaftLog::Parts::forward(NodeId leader, std::string batch,
                                                  ports::LogSpace space) {
  std::string question(1, static_cast<char>(space));
  question += batch;
  CO_TRY(const std::string answer, co_await peers.ask(leader, PeerTopic::proposal,
                                                      std::move(question), options.answer_timeout));
  core::ByteReader in(answer);
  const Index first{in.le<std::uint64_t>()};
  if (in.at_end() && core::raw(first) > 0) co_return first;
  co_return core::fail(Errc::unknown, "the leader sent a malformed response");
}

/// Refuses what no member could apply.
Task<core::Result<std::string>> RaftLog::Parts::answer_proposal(std::string question) {
  const std::string_view batch = std::string_view(question).substr(question.empty() ? 0 : 1);
  const auto payloads = decode_batch(batch);
  if (question.empty() || !payloads || payloads->empty()) {
    co_return core::fail(Errc::invalid, "the forwarded command log batch is malformed");
  }
  const bool is_ordinary = question.front() == static_cast<char>(ports::LogSpace::ordinary);
  auto task = propose(std::string(batch),
                      is_ordinary ? ports::LogSpace::ordinary : ports::LogSpace::reserve);
  CO_TRY(const Index first, co_await std::move(task));
  std::string answer;
  core::put_le(answer, core::raw(first));
  co_return answer;
}

Task<bool> RaftLog::Parts::reach(Index index) {
  const core::Time deadline = timers.now() + options.answer_timeout;
  while (log.last() < index && timers.now() < deadline) {
    co_await ports::first_of(grown.wait(), timers.sleep_until(deadline));
  }
  co_return log.last() >= index;
}

Task<core::Result<bool>> RaftLog::Parts::has_room() {
  auto begin = [place = runner.get()](RaftMember&, const RaftMember::Answer<bool>& answer) {
    answer(place->has_room());
  };
  return ask_member<bool>(std::move(begin));
}

Task<core::Result<void>> RaftLog::Parts::change(RaftMember::Change what, NodeId node,
                                                std::string address) {
  auto begin = [what, node, address = std::move(address)](RaftMember& member,
                                                          RaftMember::Answer<void> answer) {
    member.change(what, node, address, std::move(answer));
  };
  return ask_member<void>(std::move(begin));
}

// ---- with the other members ------------------------------------------------------------------

void RaftLog::Parts::listen() {
  peers.on_post(PeerTopic::raft, [this](NodeId from, const std::string& bytes) {
    auto message = decode_raft_message(bytes);
    if (!message) return;  // Of a newer version, say; raft does without any message.
    runner->post([from, message = std::move(*message)](RaftMember& member) {
      member.receive(from, message);
    });
  });
  peers.on_ask(PeerTopic::proposal, [this](NodeId, std::string question) {
    return answer_proposal(std::move(question));
  });
  peers.on_ask(PeerTopic::snapshot, [this](NodeId from, std::string question) {
    return answer_piece(from, std::move(question));
  });
}

Task<core::Result<std::string>> RaftLog::Parts::answer_piece(NodeId from, std::string question) {
  CO_TRY(const SnapshotPiece piece, decode_snapshot_piece(question));
  if (piece.position == 0) incoming[from] = Incoming{piece.head, {}};
  const auto found = incoming.find(from);
  const bool follows = found != incoming.end() && found->second.head == piece.head &&
                       found->second.bytes.size() == piece.position;
  if (!follows) {
    co_return core::fail(Errc::conflict, "the snapshot chunk does not follow the previous chunk");
  }
  found->second.bytes += piece.bytes;
  if (found->second.bytes.size() < piece.head.size) co_return std::string();
  runner->post([from, whole = std::move(found->second)](RaftMember& member) mutable {
    member.receive_snapshot(from, std::move(whole.head), std::move(whole.bytes));
  });
  incoming.erase(found);
  co_return std::string();
}

Task<void> RaftLog::Parts::send_snapshot(std::shared_ptr<Door> door, NodeId to, SnapshotHead head,
                                         std::string bytes, std::function<void(bool)> done) {
  const bool arrived = co_await send_pieces(door, to, std::move(head), std::move(bytes));
  if (!door->parts) co_return;
  door->parts->runner->post([done = std::move(done), arrived](RaftMember&) { done(arrived); });
}

Task<bool> RaftLog::Parts::send_pieces(std::shared_ptr<Door> door, NodeId to, SnapshotHead head,
                                       std::string bytes) {
  for (std::size_t position = 0; position < bytes.size(); position += kSnapshotPiece) {
    if (!door->parts) co_return false;
    Parts& parts = *door->parts;
    const SnapshotPiece piece{head, position, bytes.substr(position, kSnapshotPiece)};
    const auto answer = co_await parts.peers.ask(
        to, PeerTopic::snapshot, encode_snapshot_piece(piece), parts.options.answer_timeout);
    if (!answer) co_return false;
  }
  co_return true;
}

}  // namespace adapters
