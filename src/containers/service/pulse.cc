#include "containers/service/pulse.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "base/core/encoding/codec.h"
#include "base/ports/concurrency.h"
#include "containers/model/quorum/timing.h"

namespace drivers {

using container::Beat;
using container::BeatAnswer;
using container::BeatMessage;
using ports::PeerTopic;

namespace {

// What is for people to see goes with every so many beats.
constexpr std::uint64_t kBeatsBetweenNews = 10;
constexpr core::Time kBetweenKnocks = std::chrono::seconds(1);

std::set<core::NodeId> voters_of(const ports::Standing& standing) {
  std::set<core::NodeId> voters;
  for (const ports::Member& member : standing.members) {
    if (member.is_voter) voters.insert(member.node);
  }
  return voters;
}

std::string encoded(BeatMessage message) {
  return core::encoded(message);
}

}  // namespace

Pulse::Pulse(const ContainerNodePorts& ports, core::NodeId self, View view)
    : ports_(ports),
      self_(self),
      view_(std::move(view)),
      following_(ports.random.next()),
      woken_(ports.executor) {
  ports_.peers.on_post(PeerTopic::beat, [this](core::NodeId from, const std::string& text) {
    on_message(from, text);
  });
}

Pulse::~Pulse() {
  ports_.peers.on_post(PeerTopic::beat, {});
}

ports::Task<void> Pulse::run() {
  for (;;) {
    beat();
    knock();
    co_await ports::first_of(
        woken_.wait(), ports_.timers.sleep_until(ports_.timers.now() + container::kBeatInterval));
  }
}

/// What the log's own thread said last may be old if it hangs, and this node have lost its lead.
bool Pulse::speaks(const ports::Standing& standing) const {
  return ports_.timers.now() - standing.alive_at <= container::kRecent;
}

void Pulse::beat() {
  const ports::Standing standing = ports_.consensus.standing();
  if (!standing.is_leader || !speaks(standing)) {
    leading_.reset();
    return;
  }
  const core::Time now = ports_.timers.now();
  if (!leading_ || leading_->term() != standing.term) {
    leading_.emplace(self_, standing.term);
    has_majority_ = false;
  }
  const std::optional<core::Time> majority = leading_->majority(voters_of(standing));
  Beat beat{.term = standing.term,
            .number = leading_->begin_beat(now),
            .echo = 0,
            .majority_age_us = {},
            .committed = standing.committed,
            .news = {}};
  // Who does not know yet what was committed before it is no witness of anything (Q01, Q03).
  if (majority && standing.is_settled) {
    beat.majority_age_us = static_cast<std::uint64_t>((now - *majority).count());
    on_quorum({.as_of = *majority, .committed = standing.committed});
  }
  if (rounds_++ % kBeatsBetweenNews == 0) {
    news_ = tell();
    news_at_ = now;
    beat.news = news_.probes;
    beat.handovers = news_.handovers;
  }
  heard_ = now;
  for (const core::NodeId node : others()) beat_to(node, beat);
}

std::set<core::NodeId> Pulse::others() const {
  std::set<core::NodeId> nodes;
  for (const ports::Member& member : ports_.consensus.standing().members) {
    nodes.insert(member.node);
  }
  for (const auto& [node, row] : view_()->nodes) nodes.insert(node);
  nodes.erase(self_);
  return nodes;
}

/// The leader may look for this node where it was before. An answer to no beat proves nothing, but
/// the connection that it takes says where this node is now.
void Pulse::knock() {
  const core::Time now = ports_.timers.now();
  if (now - heard_ < container::kRecent || now - knocked_ < kBetweenKnocks) return;
  knocked_ = now;
  for (const core::NodeId node : others()) {
    ports_.peers.post(node, PeerTopic::beat, encoded(BeatAnswer{}));
  }
}

void Pulse::beat_to(core::NodeId node, Beat beat) {
  beat.echo = leading_->echo(node);
  ports_.peers.post(node, PeerTopic::beat, encoded(std::move(beat)));
}

void Pulse::on_message(core::NodeId from, const std::string& text) {
  const auto message = core::decoded<BeatMessage>(text);
  if (!message) return;  // Of a newer version: proves nothing to this one.
  if (const auto* beat = std::get_if<Beat>(&*message)) on_beat(from, *beat);
  if (const auto* answer = std::get_if<BeatAnswer>(&*message)) on_answer(from, *answer);
}

/// C10: only from the leader that this node follows, in the same term. Who has voted for another
/// one does not answer the old one any more, which thus loses its majority.
void Pulse::on_beat(core::NodeId from, const Beat& beat) {
  const ports::Standing standing = ports_.consensus.standing();
  if (standing.leader != from || standing.term != beat.term || !speaks(standing)) return;
  heard_ = ports_.timers.now();
  if (const auto quorum = following_.on_beat(beat)) on_quorum(*quorum);
  if (!beat.news.empty()) {
    news_ = {.probes = beat.news, .handovers = beat.handovers};
    news_at_ = heard_;
  }
  const BeatAnswer answer{.term = beat.term,
                          .number = beat.number,
                          .counter = following_.begin_answer(ports_.timers.now())};
  ports_.peers.post(from, PeerTopic::beat, encoded(answer));
}

void Pulse::on_answer(core::NodeId from, const BeatAnswer& answer) {
  if (!leading_) return;
  const container::StatePtr view = view_();
  const auto row = view->nodes.find(from);
  // One that was removed, too.
  const bool is_flagged = row == view->nodes.end() || !row->second.is_reachable;
  leading_->on_answer(from, answer, ports_.timers.now(), is_flagged);
  if (has_majority_) return;
  has_majority_ = leading_->majority(voters_of(ports_.consensus.standing())).has_value();
  // All nodes wait for this after an election: their fences are running.
  if (has_majority_) woken_.notify_all();
}

}  // namespace drivers
