#include "containers/adapters/raft/replica/raft_sender.h"

#include <algorithm>
#include <utility>

#include "containers/adapters/raft/replica/raft_filters.h"

namespace adapters {
namespace {

constexpr std::uint64_t kGreetingMs = 30'000;
constexpr std::uint64_t kBetweenGreetingsMs = 1'000;

// Election timeouts that a member gets to store a snapshot, before it is sent again.
constexpr std::uint64_t kElectionsToInstall = 4;

}  // namespace

void RaftSender::post(core::NodeId to, const RaftMessage& message) const {
  from_.world.post(to, encode_raft_message(message));
}

void RaftSender::send(core::NodeId to, const CoreMessage& message) {
  if (const auto* entries = std::get_if<SendEntries>(&message)) return send_entries(to, *entries);
  if (const auto* result = std::get_if<AppendResult>(&message)) return post(to, *result);
  if (const auto* request = std::get_if<VoteRequest>(&message)) return post(to, *request);
  if (const auto* answer = std::get_if<VoteResult>(&message)) {
    // In a pre-vote the library repeats the candidate's term, so it would not learn of a newer one.
    const std::uint64_t term = std::max(answer->term, from_.core.vote().term);
    return post(to, VoteResult{term, answer->is_granted, answer->is_trial});
  }
  send_snapshot(to);
}

void RaftSender::send_entries(core::NodeId to, SendEntries request) {
  // After an emergency, the snapshot at entry 1 holds state that no entry has. The library would
  // replicate the log from entry 1 without it.
  const bool skips_snapshot = request.previous_index == 0 && from_.entries.snapshot_index() != 0;
  // Version 0.22.0 assumes that 2,048 entries are kept behind a snapshot.
  const bool is_compacted = request.previous_index + 1 < from_.entries.first_index();
  if (skips_snapshot || is_compacted) {
    send_snapshot(to);
    request.count = 0;
  }
  contacted_.insert(to);
  post(to, fill_append(from_.entries, from_.core.vote().term, from_.committed, to, request));
}

void RaftSender::send_heartbeat(core::NodeId to) {
  const std::uint64_t matched = from_.core.match_index(to);
  const std::uint64_t term = from_.entries.term_at(matched);
  if (term != 0) send_entries(to, {matched, term, 0});
}

void RaftSender::announce_commit() {
  if (!from_.core.is_leader()) return announced_.clear();
  for (const RaftServer& server : from_.entries.configuration().servers) {
    const core::NodeId to = node_of(server);
    const std::uint64_t committed = std::min(from_.committed, from_.core.match_index(to));
    if (to == from_.settings.self || committed <= announced_[to]) continue;
    announced_[to] = committed;
    acknowledged_[to] = std::max(acknowledged_[to], committed);
    send_heartbeat(to);
  }
}

void RaftSender::end_tick() {
  if (!from_.core.is_leader()) return;
  for (const RaftServer& server : from_.entries.configuration().servers) {
    const core::NodeId to = node_of(server);
    if (to != from_.settings.self && !contacted_.contains(to)) send_heartbeat(to);
  }
}

/// The library asks again after every heartbeat, until the member has the snapshot.
void RaftSender::send_snapshot(core::NodeId to) {
  Transfer& transfer = transfers_[to];
  const bool awaits_install =
      from_.core.match_index(to) < transfer.index && from_.clock.now_ms() < transfer.retry_at_ms;
  if (transfer.is_running || awaits_install) return;

  const SnapshotPoint point = from_.entries.point_at(from_.applier.index());
  std::string bytes = from_.applier.encode();
  SnapshotHead head{from_.core.vote().term,      point.index, point.term, point.configuration.index,
                    point.configuration.servers, bytes.size()};
  transfer = {point.index, true, 0};
  from_.world.send_snapshot(to, std::move(head), std::move(bytes), [this, to](bool arrived) {
    const std::uint64_t elections = arrived ? kElectionsToInstall : 1;
    transfers_[to].is_running = false;
    transfers_[to].retry_at_ms = from_.clock.now_ms() + elections * from_.settings.election_ms;
  });
}

void RaftSender::greet() {
  const std::uint64_t now = from_.clock.now_ms();
  if (greets_until_ms_ == 0) greets_until_ms_ = now + kGreetingMs;
  if (now < greets_next_ms_ || now > greets_until_ms_) return;
  greets_next_ms_ = now + kBetweenGreetingsMs;
  const Greeting greeting{std::max<std::uint64_t>(from_.core.vote().term, 1),
                          from_.entries.last_index()};
  for (const RaftServer& server : from_.entries.configuration().servers) {
    if (node_of(server) != from_.settings.self) post(node_of(server), greeting);
  }
}

void RaftSender::remind(core::NodeId to, std::uint64_t last_index) const {
  const auto acknowledged = acknowledged_.find(to);
  if (acknowledged == acknowledged_.end() || last_index >= acknowledged->second) return;
  post(to, Reminder{std::max<std::uint64_t>(from_.core.vote().term, 1), acknowledged->second});
}

}  // namespace adapters
