#include "sim/containers/peers.h"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <deque>
#include <optional>

#include "base/core/check.h"
#include "base/ports/concurrency.h"
#include "base/ports/signal.h"

namespace sim {

using core::Errc;
using core::NodeId;
using ports::PeerTopic;

namespace {

// As the real one: what waits longer for a connection is not sent (rule Q41).
constexpr core::Time kLongestWait = std::chrono::seconds(1);
constexpr core::Time kLookAgain = std::chrono::milliseconds(20);
// A cut connection looks whole until somebody misses an answer: percent of questions that are lost
// in it instead of not being sent.
constexpr std::uint64_t kCutIsUnnoticed = 50;

void rethrow(std::exception_ptr error) {
  if (error) std::rethrow_exception(error);
}

std::string name_of(NodeId node) {
  return "node " + std::to_string(core::raw(node));
}

}  // namespace

struct PeerNet::Letter {
  enum class Kind : std::uint8_t { post, question, answer };
  NodeId from{};
  NodeId to{};
  PeerTopic topic{};
  Kind kind = Kind::post;
  std::uint64_t question = 0;  // Its number, of questions and answers; never used twice.
  core::Result<std::string> text;
};

/// What a life of a node has of the network. Dies with it, and with it all that was on its way.
struct PeerNet::Mailbox {
  struct Lane {  // Of one sender and topic.
    std::deque<Letter> letters;
    core::Time last_due{0};
  };
  struct Waiting {
    explicit Waiting(asio::any_io_executor executor) : arrived(std::move(executor)) {}
    ports::Signal arrived;
    std::optional<core::Result<std::string>> answer;
  };

  bool knows(NodeId node) const { return members.contains(node) || node > newest; }

  PeerNet& net;
  NodeId self;
  asio::any_io_executor executor;
  std::set<NodeId> members;
  NodeId newest = ports::kNewestNode;
  std::map<PeerTopic, ports::Peers::Reader> readers;
  std::map<PeerTopic, ports::Peers::Answerer> answerers;
  std::map<std::pair<NodeId, PeerTopic>, Lane> lanes;
  std::map<std::uint64_t, Waiting> waiting;
};

void PeerNet::set_cut(NodeId one, NodeId other, bool is_cut) {
  faults(one, other).is_cut = is_cut;
  faults(other, one).is_cut = is_cut;
}

void PeerNet::set_isolated(NodeId node, bool is_isolated) {
  if (is_isolated) {
    isolated_.insert(node);
  } else {
    isolated_.erase(node);
  }
}

void PeerNet::set_generation(NodeId node, std::uint64_t generation) {
  generations_[node] = generation;
}

bool PeerNet::carries(NodeId from, NodeId to) {
  const auto of = [this](NodeId node) {
    const auto found = generations_.find(node);
    return found == generations_.end() ? 1 : found->second;
  };
  return reaches(from, to) && of(from) == of(to);
}

bool PeerNet::reaches(NodeId from, NodeId to) {
  return !faults(from, to).is_cut && !isolated_.contains(from) && !isolated_.contains(to);
}

PeerNet::MailboxPtr PeerNet::find(NodeId node) const {
  const auto found = mailboxes_.find(node);
  return found == mailboxes_.end() ? nullptr : found->second.lock();
}

bool PeerNet::connects(NodeId one, NodeId other) {
  const MailboxPtr here = find(one);
  const MailboxPtr there = find(other);
  if (!here || !there || !here->knows(other) || !there->knows(one)) {
    return false;
  }
  return (carries(one, other) && carries(other, one)) || random_.chance(kCutIsUnnoticed);
}

void PeerNet::send(Letter letter) {
  const PeerFaults& way = faults(letter.from, letter.to);
  const bool is_lost = random_.chance(way.lost);
  const bool is_doubled = letter.kind == Letter::Kind::post && random_.chance(way.doubled);
  const MailboxPtr to = find(letter.to);
  if (is_lost || !to || !carries(letter.from, letter.to)) return;

  const std::pair key(letter.from, letter.topic);
  Mailbox::Lane& lane = to->lanes[key];
  for (int copies = is_doubled ? 2 : 1; copies > 0; --copies) {
    const core::Time spread = std::max(way.most_latency - way.least_latency, core::Time(0));
    const core::Time drawn(random_.below(static_cast<std::uint64_t>(spread.count()) + 1));
    lane.last_due = std::max(lane.last_due, timers_.now() + way.least_latency + drawn);
    lane.letters.push_back(letter);
    asio::co_spawn(to->executor, deliver(to, timers_, key, lane.last_due), rethrow);
  }
}

/// Hands out the lane's oldest letter: whichever timer ends first, their order stays.
ports::Task<void> PeerNet::deliver(std::weak_ptr<Mailbox> to, ports::Timers& timers,
                                   std::pair<NodeId, PeerTopic> lane, core::Time due) {
  co_await timers.sleep_until(due);
  const MailboxPtr mailbox = to.lock();
  if (!mailbox) co_return;
  std::deque<Letter>& letters = mailbox->lanes[lane].letters;
  Letter letter = std::move(letters.front());
  letters.pop_front();
  if (!mailbox->knows(letter.from)) co_return;
  if (!mailbox->net.carries(letter.from, letter.to)) co_return;

  switch (letter.kind) {
    case Letter::Kind::post: {
      const auto found = mailbox->readers.find(letter.topic);
      if (found == mailbox->readers.end()) co_return;
      const ports::Peers::Reader reader = found->second;  // It may take itself off.
      reader(letter.from, std::move(*letter.text));
      co_return;
    }
    case Letter::Kind::question:
      asio::co_spawn(mailbox->executor, answer(to, std::move(letter)), rethrow);
      co_return;
    case Letter::Kind::answer: {
      const auto found = mailbox->waiting.find(letter.question);
      if (found == mailbox->waiting.end()) co_return;
      found->second.answer = std::move(letter.text);
      found->second.arrived.notify_all();
      co_return;
    }
  }
}

ports::Task<void> PeerNet::answer(std::weak_ptr<Mailbox> at, Letter question) {
  ports::Peers::Answerer answerer;  // Kept here: its coroutine may refer to what it holds.
  if (const MailboxPtr mailbox = at.lock()) {
    const auto found = mailbox->answerers.find(question.topic);
    if (found != mailbox->answerers.end()) answerer = found->second;
  }
  core::Result<std::string> text =
      core::fail(Errc::unavailable, name_of(question.to) + " answers no questions of this topic");
  if (answerer) text = co_await answerer(question.from, std::move(*question.text));
  const MailboxPtr mailbox = at.lock();
  if (!mailbox) co_return;
  mailbox->net.send(Letter{.from = question.to,
                           .to = question.from,
                           .topic = question.topic,
                           .kind = Letter::Kind::answer,
                           .question = question.question,
                           .text = std::move(text)});
}

ports::Task<core::Result<std::string>> PeerNet::ask(std::weak_ptr<Mailbox> from,
                                                    ports::Timers& timers, Letter question,
                                                    core::Time timeout) {
  const core::Time begin = timers.now();
  const NodeId to = question.to;
  while (true) {
    if (const MailboxPtr mailbox = from.lock();
        mailbox && mailbox->net.connects(mailbox->self, to)) {
      break;
    }
    if (from.expired() || timers.now() >= begin + std::min(timeout, kLongestWait)) {
      co_return core::fail(Errc::unavailable, "no connection to " + name_of(to));
    }
    co_await timers.sleep_until(timers.now() + kLookAgain);
  }

  // Gone with this frame, even if the frame outlives the mailbox.
  struct Place {
    std::weak_ptr<Mailbox> mailbox;
    std::uint64_t number = 0;
    ~Place() {
      if (const MailboxPtr still = mailbox.lock()) still->waiting.erase(number);
    }
  };
  Place place;
  place.mailbox = from;
  ports::Signal* arrived = nullptr;
  if (const MailboxPtr mailbox = from.lock()) {
    place.number = question.question = ++mailbox->net.last_question_;
    arrived = &mailbox->waiting.try_emplace(place.number, mailbox->executor).first->second.arrived;
    mailbox->net.send(std::move(question));
  }
  CHECK(arrived != nullptr);  // Nothing was awaited since it was found.
  co_await ports::first_of(arrived->wait(), timers.sleep_until(begin + timeout));
  if (const MailboxPtr mailbox = from.lock()) {
    std::optional<core::Result<std::string>>& answer = mailbox->waiting.at(place.number).answer;
    if (answer) co_return std::move(*answer);
  }
  co_return core::fail(Errc::unknown, name_of(to) + " did not answer in time");
}

SimPeers::SimPeers(PeerNet& net, NodeId self, asio::any_io_executor executor)
    : mailbox_(new PeerNet::Mailbox{.net = net,
                                    .self = self,
                                    .executor = std::move(executor),
                                    .members = {},
                                    .newest = ports::kNewestNode,
                                    .readers = {},
                                    .answerers = {},
                                    .lanes = {},
                                    .waiting = {}}) {
  net.mailboxes_[self] = mailbox_;
}

void SimPeers::set_members(std::map<NodeId, std::string> addresses) {
  mailbox_->members.clear();
  for (const auto& [node, address] : addresses) {
    if (node != mailbox_->self) mailbox_->members.insert(node);
  }
}

void SimPeers::set_newest(NodeId newest) {
  mailbox_->newest = newest;
}

void SimPeers::post(NodeId to, PeerTopic topic, std::string message) {
  CHECK(message.size() <= ports::kLongestPeerMessage);
  if (to == mailbox_->self || !mailbox_->knows(to)) return;
  mailbox_->net.send(PeerNet::Letter{.from = mailbox_->self,
                                     .to = to,
                                     .topic = topic,
                                     .kind = PeerNet::Letter::Kind::post,
                                     .question = 0,
                                     .text = std::move(message)});
}

ports::Task<core::Result<std::string>> SimPeers::ask(NodeId to, PeerTopic topic,
                                                     std::string question, core::Time timeout) {
  CHECK(question.size() <= ports::kLongestPeerMessage);
  PeerNet::Letter letter{.from = mailbox_->self,
                         .to = to,
                         .topic = topic,
                         .kind = PeerNet::Letter::Kind::question,
                         .question = 0,
                         .text = std::move(question)};
  return PeerNet::ask(mailbox_, mailbox_->net.timers_, std::move(letter), timeout);
}

void SimPeers::on_post(PeerTopic topic, Reader reader) {
  if (reader) {
    mailbox_->readers[topic] = std::move(reader);
  } else {
    mailbox_->readers.erase(topic);
  }
}

void SimPeers::on_ask(PeerTopic topic, Answerer answerer) {
  if (answerer) {
    mailbox_->answerers[topic] = std::move(answerer);
  } else {
    mailbox_->answerers.erase(topic);
  }
}

}  // namespace sim
