#include "containers/adapters/peers/session.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <vector>

#include "base/ports/concurrency.h"

namespace adapters {

using core::Errc;

namespace {

namespace asio = boost::asio;

// Of one connection; what is beyond is refused, and who does not read its answers is cut.
constexpr std::size_t kMostUnderWay = 1000;
constexpr std::size_t kMostHeld = 4 * ports::kLongestPeerMessage;

}  // namespace

PeerSession::PeerSession(PeerHubPtr hub, std::shared_ptr<PeerConnection> connection,
                         core::NodeId from, std::string key)
    : hub_(std::move(hub)),
      connection_(std::move(connection)),
      from_(from),
      key_(std::move(key)),
      work_(hub_->executor) {}

void PeerSession::cut() {
  connection_->cut();
  work_.notify_all();
}

ports::Task<void> PeerSession::run() {
  const auto self = shared_from_this();
  ports::spawn(hub_->executor, write_all());
  for (;;) {
    core::Result<PeerFrame> frame = co_await connection_->read(ports::kLongestPeerMessage);
    if (connection_->is_cut()) break;
    if (!frame) {
      if (frame.error().code == Errc::invalid) {
        spdlog::warn("closed the connection from {}: {}", name_of(from_), frame.error().context);
      }
      break;
    }
    if (frame->head.kind == FrameKind::post) {
      hub_->hear(from_, frame->head.topic, std::move(frame->payload));
    } else if (frame->head.kind == FrameKind::question) {
      held_ += frame->payload.size();
      under_way_ += 1;
      ports::spawn(hub_->executor, answer(std::move(*frame)));
    }
  }
  cut();
}

void PeerSession::send(std::string frame) {
  held_ += frame.size();
  frames_.push_back(std::move(frame));
  work_.notify_all();
}

void PeerSession::post(ports::PeerTopic topic, const std::string& message) {
  if (held_ > kMostHeld) return;
  send(make_frame(FrameHead{.kind = FrameKind::post, .topic = topic}, message));
}

ports::Task<void> PeerSession::answer(PeerFrame question) {
  const auto self = shared_from_this();
  const std::size_t size = question.payload.size();
  ports::Peers::Answerer answerer;  // Kept here: its coroutine may refer to what it holds.
  const auto found = hub_->answerers.find(question.head.topic);
  if (found != hub_->answerers.end()) answerer = found->second;

  core::Result<std::string> text =
      core::fail(Errc::unavailable,
                 fmt::format("{} does not handle this type of request, or is still starting",
                             name_of(hub_->identity.node)));
  if (under_way_ > kMostUnderWay || held_ > kMostHeld) {
    text = core::fail(Errc::unavailable, fmt::format("{} has too many requests in progress",
                                                     name_of(hub_->identity.node)));
  } else if (answerer) {
    text = co_await answerer(from_, std::move(question.payload));
  }
  held_ -= size;
  under_way_ -= 1;
  if (text && text->size() > ports::kLongestPeerMessage) {
    text = core::fail(Errc::limit, fmt::format("the response has {} bytes; the maximum is {}",
                                               text->size(), ports::kLongestPeerMessage));
  }
  FrameHead head{
      .kind = FrameKind::answer, .topic = question.head.topic, .number = question.head.number};
  if (!text) head.kind = FrameKind::failure;
  send(make_frame(head, text ? *text : encode_failure(text.error())));
}

ports::Task<void> PeerSession::write_all() {
  const auto self = shared_from_this();
  while (!connection_->is_cut()) {
    if (frames_.empty()) {
      co_await work_.wait();
      continue;
    }
    std::vector<std::string> batch;
    std::size_t size = 0;
    for (std::string& frame : std::exchange(frames_, {})) {
      size += frame.size();
      batch.push_back(std::move(frame));
    }
    const core::Result<void> written = co_await connection_->write(std::move(batch));
    held_ -= size;
    if (!written) break;
  }
  cut();
}

}  // namespace adapters
