#include <algorithm>
#include <utility>

#include "containers/adapters/raft/raft_io.h"

namespace adapters {

// What leaves a member, of RaftIo.

using core::NodeId;

namespace {

// A message ends with the entry that reaches this; the library would send all that a member lacks.
constexpr std::size_t kEntryBytes = std::size_t{4} << 20;

constexpr unsigned short kPipeline = 1;  // The library's PROGRESS__PIPELINE.

}  // namespace

void RaftIo::send(raft_io_send* request, const raft_message& message) {
  const NodeId to{static_cast<std::uint32_t>(message.server_id)};
  const bool is_member = message.server_id != 0 && core::raw(to) == message.server_id;
  if (message.type == RAFT_IO_INSTALL_SNAPSHOT && is_alive()) {
    return send_snapshot(request, to, message.install_snapshot);
  }
  sent_.push_back(request);
  if (!is_alive() || !is_member) return;
  switch (message.type) {
    case RAFT_IO_APPEND_ENTRIES:
      return world_.post(to, encode_raft_message(entries_of(to, message.append_entries)));
    case RAFT_IO_APPEND_ENTRIES_RESULT:
      // Of a write that ended later: only a follower knows whom to tell, the library tells anybody.
      if (!heard_ && member().state != RAFT_FOLLOWER) return;
      return world_.post(to, encode_raft_message(result_of(message.append_entries_result)));
    case RAFT_IO_REQUEST_VOTE: {
      const raft_request_vote& vote = message.request_vote;
      const VoteRequest asked{vote.term, vote.last_log_index, vote.last_log_term, vote.pre_vote};
      return world_.post(to, encode_raft_message(asked));
    }
    case RAFT_IO_REQUEST_VOTE_RESULT: {
      const raft_request_vote_result& vote = message.request_vote_result;
      const bool is_trial = vote.pre_vote == raft_tribool_true;
      // In a trial the library repeats the asker's term, who would never learn that it is too old.
      const std::uint64_t term = std::max(vote.term, member().current_term);
      return world_.post(to, encode_raft_message(VoteResult{term, vote.vote_granted, is_trial}));
    }
    default: return;  // Leadership is never handed over, so nobody is told to run for it.
  }
}

AppendEntries RaftIo::entries_of(NodeId to, const raft_append_entries& append) {
  AppendEntries made{
      append.term, append.prev_log_index, append.prev_log_term, append.leader_commit, {}};
  std::size_t bytes = 0;
  const bool votes = has_vote(core::raw(to));
  for (unsigned i = 0; i < append.n_entries && bytes < kEntryBytes; ++i) {
    const raft_entry& entry = append.entries[i];
    // Whoever loses its vote by it hears of that when it is agreed on. Else it could be the only
    // one who has it, would not run for the lead, and with its longer log would vote for nobody
    // either.
    const bool is_agreed = append.prev_log_index + 1 + i <= member().commit_index;
    if (entry.type == RAFT_CHANGE && !is_agreed && !votes) break;
    made.entries.push_back({entry.term, static_cast<std::uint8_t>(entry.type),
                            std::string(static_cast<const char*>(entry.buf.base), entry.buf.len)});
    bytes += entry.buf.len;
  }
  if (made.entries.size() == append.n_entries) return made;
  cut_at_.try_emplace(to, made.last_index() + 1);
  // A member commits whatever lies in its log up to here, its own leftovers too.
  made.committed = std::min(made.committed, made.last_index());
  return made;
}

/// The library says how long its log is. What lies in it beyond what the leader spoke of may be
/// left from another leader, and would be counted as this one's.
AppendResult RaftIo::result_of(const raft_append_entries_result& result) {
  AppendResult made{result.term, result.rejected, result.last_log_index};
  if (made.rejected != 0) return made;
  note_match();
  const std::uint64_t matched = matched_.term == member().current_term ? matched_.index : 0;
  made.last_index = std::min(made.last_index, matched);
  return made;
}

/// The library believes that all was sent.
void RaftIo::correct_progress() {
  for (const auto& [node, index] : std::exchange(cut_at_, {})) {
    if (!leads()) return;
    const raft_configuration& members = member().configuration;
    for (unsigned i = 0; i < members.n; ++i) {
      raft_progress& progress = member().leader_state.progress[i];
      if (members.servers[i].id != core::raw(node) || progress.state != kPipeline) continue;
      progress.next_index = std::min<raft_index>(progress.next_index, index);
    }
  }
}

void RaftIo::send_snapshot(raft_io_send* request, NodeId to, const raft_install_snapshot& install) {
  SnapshotHead head{install.term, install.last_index, install.last_term, install.conf_index,
                    {},           install.data.len};
  for (unsigned i = 0; i < install.conf.n; ++i) {
    const raft_server& server = install.conf.servers[i];
    head.servers.push_back({server.id, server.address, static_cast<std::uint8_t>(server.role)});
  }
  const std::uint64_t number = ++last_snapshot_sent_;
  snapshots_sent_.emplace(number, request);
  world_.send_snapshot(to, std::move(head),
                       std::string(static_cast<const char*>(install.data.base), install.data.len),
                       [this, number](bool arrived) {
                         const auto sent = snapshots_sent_.extract(number);
                         if (sent.empty()) return;
                         sent.mapped()->cb(sent.mapped(), arrived ? 0 : RAFT_NOCONNECTION);
                         settle();
                       });
}

/// The library tells with the next heartbeat, and whoever waits for an entry at another member
/// would wait that long.
void RaftIo::tell_committed() {
  if (!leads()) return told_.clear();
  const raft& r = member();
  for (unsigned i = 0; i < r.configuration.n; ++i) {
    const std::uint64_t matched = r.leader_state.progress[i].match_index;
    const std::uint64_t committed = std::min<std::uint64_t>(r.commit_index, matched);
    const NodeId to{static_cast<std::uint32_t>(r.configuration.servers[i].id)};
    if (core::raw(to) == r.id || committed <= told_[to] || term_at(matched) == 0) continue;
    told_[to] = committed;
    had_[to] = std::max(had_[to], committed);
    const AppendEntries told{r.current_term, matched, term_at(matched), committed, {}};
    world_.post(to, encode_raft_message(told));
  }
}

void RaftIo::remind(NodeId to, std::uint64_t last_index) {
  const auto had = had_.find(to);
  if (had == had_.end() || last_index >= had->second) return;
  const Reminder reminder{std::max<raft_term>(member().current_term, 1), had->second};
  world_.post(to, encode_raft_message(reminder));
}

/// Not while the library is still busy with what it sent: it would use it after it was freed.
void RaftIo::finish_sends() {
  while (!sent_.empty()) {
    for (raft_io_send* request : std::exchange(sent_, {})) request->cb(request, 0);
  }
}

}  // namespace adapters
