#include "containers/adapters/peers/link.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ports/concurrency.h"

namespace adapters {

using core::Errc;
using ports::PeerTopic;

namespace {

namespace asio = boost::asio;
using asio::ssl::stream_base;

// What waited longer is old: evidence above all (rule Q41).
constexpr core::Time kPatience = std::chrono::seconds(1);
// Unless a long message before it is on its way.
constexpr core::Time kBulkPatience = std::chrono::seconds(60);
constexpr std::size_t kMaxLinkQueue = 2 * ports::kLongestPeerMessage;
constexpr std::size_t kMostMessages = 10'000;
constexpr std::size_t kBatch = std::size_t{64} << 10;

// The kernel asks again after 1, 3, 7 s: a machine that is back is found sooner by asking anew.
constexpr core::Time kConnectLimit = std::chrono::seconds(1);
constexpr core::Time kFirstPause = std::chrono::milliseconds(25);
constexpr unsigned kMostDoublings = 4;
// A connection that nobody has used for so long is given up: most nodes have little to say to most.
constexpr core::Time kIdle = std::chrono::minutes(5);

}  // namespace

PeerLink::PeerLink(PeerHubPtr hub, core::NodeId to, PeerLane lane, std::string address)
    : hub_(std::move(hub)),
      to_(to),
      lane_(lane),
      address_(std::move(address)),
      work_(hub_->executor) {}

void PeerLink::start() {
  ports::spawn(hub_->executor, run());
}

void PeerLink::close() {
  is_closed_ = true;
  if (connection_) connection_->cut();
  queue_.clear();
  queued_bytes_ = 0;
  for (auto& [question, waiting] : waiting_) waiting.changed.notify_all();
  work_.notify_all();
}

bool PeerLink::enqueue(Outgoing outgoing) {
  if (is_closed_) return false;
  drop_old();
  const std::size_t size = outgoing.frame.size();
  if (queue_.size() >= kMostMessages || queued_bytes_ + size > kMaxLinkQueue) return false;
  queued_bytes_ += size;
  queue_.push_back(std::move(outgoing));
  work_.notify_all();
  return true;
}

/// Who asked a question that goes here gives it up by itself, at the same age.
void PeerLink::drop_old() {
  const core::Time patience = lane_ == PeerLane::bulk && is_connected_ ? kBulkPatience : kPatience;
  const core::Time oldest = hub_->timers.now() - patience;
  while (!queue_.empty() && queue_.front().queued < oldest) {
    queued_bytes_ -= queue_.front().frame.size();
    queue_.pop_front();
  }
}

std::vector<std::string> PeerLink::take_batch() {
  std::vector<std::string> batch;
  std::size_t size = 0;
  while (!queue_.empty() && (batch.empty() || size + queue_.front().frame.size() <= kBatch)) {
    Outgoing& next = queue_.front();
    size += next.frame.size();
    if (const auto found = waiting_.find(next.question); found != waiting_.end()) {
      found->second.is_sent = true;
      found->second.changed.notify_all();
    }
    batch.push_back(std::move(next.frame));
    queue_.pop_front();
  }
  queued_bytes_ -= size;
  return batch;
}

void PeerLink::post(PeerTopic topic, const std::string& message) {
  Outgoing outgoing;
  outgoing.frame = make_frame(FrameHead{.kind = FrameKind::post, .topic = topic}, message);
  outgoing.queued = hub_->timers.now();
  (void)enqueue(std::move(outgoing));  // A full queue loses it, as the network may.
}

ports::Task<core::Result<std::string>> PeerLink::ask(PeerTopic topic, std::string question,
                                                     core::Time timeout) {
  const auto self = shared_from_this();
  ports::Timers& timers = hub_->timers;
  const core::Time begin = timers.now();
  const std::uint64_t number = ++last_question_;
  Outgoing outgoing;
  outgoing.frame = make_frame(
      FrameHead{.kind = FrameKind::question, .topic = topic, .number = number}, question);
  outgoing.queued = begin;
  outgoing.question = number;
  if (!enqueue(std::move(outgoing))) {
    co_return core::fail(Errc::unavailable,
                         fmt::format("the send queue for {} is full", name_of(to_)));
  }

  // Gone with this frame, whatever ends it.
  struct Place {
    PeerLink& link;
    std::uint64_t number;
    ~Place() {
      link.waiting_.erase(number);
      const auto is_it = [this](const Outgoing& one) { return one.question == number; };
      const auto found = std::find_if(link.queue_.begin(), link.queue_.end(), is_it);
      if (found == link.queue_.end()) return;
      link.queued_bytes_ -= found->frame.size();
      link.queue_.erase(found);
    }
  };
  const Place place{*this, number};
  Waiting& waiting = waiting_.try_emplace(number, hub_->executor).first->second;
  while (!waiting.answer && !is_closed_) {
    const core::Time limit = waiting.is_sent ? timeout : std::min(timeout, kPatience);
    if (timers.now() >= begin + limit) break;
    co_await ports::first_of(waiting.changed.wait(), timers.sleep_until(begin + limit));
  }
  if (waiting.answer) co_return std::move(*waiting.answer);
  if (waiting.is_sent) {
    co_return core::fail(Errc::unknown, name_of(to_) + " did not respond in time");
  }
  co_return core::fail(Errc::unavailable, fmt::format("no connection to {} at {}: {}", name_of(to_),
                                                      address_, problem_));
}

void PeerLink::answer(std::uint64_t question, core::Result<std::string> text) {
  const auto found = waiting_.find(question);
  if (found == waiting_.end()) return;
  found->second.answer = std::move(text);
  found->second.changed.notify_all();
}

/// No answer comes any more to what the broken connection carried.
void PeerLink::fail_sent() {
  for (auto& [question, waiting] : waiting_) {
    if (!waiting.is_sent || waiting.answer) continue;
    waiting.answer = core::fail(
        Errc::unknown, fmt::format("the connection to {} broke: {}", name_of(to_), problem_));
    waiting.changed.notify_all();
  }
}

ports::Task<void> PeerLink::run() {
  const auto self = shared_from_this();
  while (!is_closed_) {
    drop_old();
    if (queue_.empty()) {
      co_await work_.wait();
      continue;
    }
    connection_ = std::make_shared<PeerConnection>(asio::ip::tcp::socket(hub_->executor), hub_->tls,
                                                   hub_->timers.wall_now());
    const core::Result<void> dialled = co_await dial(connection_);
    if (is_closed_) break;
    if (!dialled) {
      connection_->cut();
      co_await pause_after_failure(dialled.error());
      continue;
    }
    hub_->note(to_, address_, "");
    failures_ = 0;
    is_connected_ = true;
    ports::spawn(hub_->executor, read_answers(connection_));
    co_await write_all(connection_);
    connection_->cut();
    is_connected_ = false;
    fail_sent();
  }
  if (connection_) connection_->cut();
}

ports::Task<core::Result<void>> PeerLink::dial(std::shared_ptr<PeerConnection> connection) {
  const auto self = shared_from_this();
  connection->expect_within(kConnectLimit);
  CO_TRY_VOID(co_await connection->connect(address_));
  connection->expect_within(kHandshakeLimit);
  CO_TRY_VOID(co_await connection->shake_hands(stream_base::client));
  CO_TRY(const std::optional<PeerProof> proof, proof_of(connection->stream()));
  hub_->notice(proof);
  if (proof && proof->certificate.subject.node != to_) {
    co_return core::fail(Errc::invalid, fmt::format("the address belongs to {}",
                                                    name_of(proof->certificate.subject.node)));
  }
  const PeerHello hello = hub_->hello(PeerWish::talk, lane_);
  CO_TRY(const PeerHello reply, co_await exchange_hellos(connection, hello));
  CO_TRY_VOID(hub_->check(reply, proof));
  connection->relax();
  co_return core::Result<void>();
}

ports::Task<void> PeerLink::pause_after_failure(const core::Error& error) {
  problem_ = error.context;
  hub_->note(to_, address_, problem_);
  const core::Time pause = kFirstPause * (1U << std::min<std::uint64_t>(failures_, kMostDoublings));
  failures_ += 1;
  const core::Time again = hub_->timers.now() + pause;
  while (!is_closed_ && hub_->timers.now() < again) {
    co_await ports::first_of(work_.wait(), hub_->timers.sleep_until(again));
  }
}

ports::Task<void> PeerLink::write_all(std::shared_ptr<PeerConnection> connection) {
  const auto self = shared_from_this();
  core::Time used = hub_->timers.now();
  while (!is_closed_ && !connection->is_cut()) {
    drop_old();
    if (!queue_.empty()) {
      used = hub_->timers.now();
      const core::Result<void> written = co_await connection->write(take_batch());
      if (!written && !is_closed_) problem_ = written.error().context;
    } else if (waiting_.empty() && hub_->timers.now() >= used + kIdle) {
      break;
    } else {
      co_await ports::first_of(work_.wait(), hub_->timers.sleep_until(hub_->timers.now() + kIdle));
    }
  }
}

ports::Task<void> PeerLink::read_answers(std::shared_ptr<PeerConnection> connection) {
  const auto self = shared_from_this();
  for (;;) {
    core::Result<PeerFrame> frame = co_await connection->read(ports::kLongestPeerMessage);
    if (!frame) {
      if (!connection->is_cut()) problem_ = frame.error().context;
      break;
    }
    if (frame->head.kind == FrameKind::post) {  // From one that does not know where this node is.
      hub_->hear(to_, frame->head.topic, std::move(frame->payload));
    } else if (frame->head.kind == FrameKind::answer) {
      answer(frame->head.number, std::move(frame->payload));
    } else if (frame->head.kind == FrameKind::failure) {
      answer(frame->head.number, std::unexpected<core::Error>(parse_failure(frame->payload)));
    }
  }
  connection->cut();
  work_.notify_all();
}

}  // namespace adapters
