#include "containers/adapters/raft/replica/raft_replica.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/adapters/raft/raft_options.h"
#include "containers/adapters/raft/replica/raft_filters.h"

namespace adapters {
namespace {

// In election timeouts: how long a leader waits for its own disk before it resigns, and how long
// it then refrains from campaigning.
constexpr std::uint64_t kMostHungElections = 10;
constexpr std::uint64_t kResignedElections = 4;

}  // namespace

RaftReplica::RaftReplica(RaftStorage& storage, AppliedLog& log, const MemberSettings& settings,
                         RaftWorld world, Listener listener)
    : settings_(settings),
      storage_(storage),
      world_(std::move(world)),
      listener_(std::move(listener)),
      core_(settings, storage),
      applier_(log, settings.snapshot_entries, settings.snapshot_bytes),
      sender_({settings_, world_, storage_, core_, entries_, applier_, committed_}) {}

core::Result<void> RaftReplica::start() {
  TRY(StoredRaftLog stored, storage_.load());
  SnapshotPoint point;
  if (stored.snapshot) {
    TRY_VOID(applier_.restore(*stored.snapshot));
    point = std::move(stored.snapshot->point);
  }
  committed_ = point.index;
  stored_vote_ = stored.vote;
  entries_ = RaftEntries(std::move(point), stored.first_index, std::move(stored.entries));
  writer_.emplace(
      storage_, entries_.last_index(),
      RaftWriter::Listener{[this] { on_written(); },
                           [this](const RaftSnapshot& snapshot) { on_installed(snapshot); },
                           [this](const core::Error& error) { die(error.context); }});
  storage_.start(settings_.heartbeat_ms, [this] { tick(); });
  is_alive_ = true;
  restart_core(stored.vote);
  if (is_alive_) sender_.greet();  // Before a leader that does not know fills in the log.
  settle();
  return {};
}

void RaftReplica::close(std::function<void()> closed) {
  is_alive_ = false;
  storage_.close(std::move(closed));
}

void RaftReplica::die(const std::string& why) {
  if (std::exchange(is_alive_, false)) world_.on_fatal(why);
}

/// The library's interface has no other way to set the vote or to forget the leader. Every write
/// must have finished.
void RaftReplica::restart_core(RaftVote vote) {
  // The library makes an only voter the leader without a new term. Entries that it sent before a
  // crash, and had not written, would then share index and term with different ones.
  if (is_only_voter()) vote = {vote.term + 1, core::raw(settings_.self)};
  reported_index_ = entries_.last_index();
  carry_out(core_.start(vote, entries_, applier_.index()));
}

bool RaftReplica::is_only_voter() const {
  const RaftConfiguration& configuration = entries_.configuration();
  return configuration.voters() == 1 && configuration.has_vote(settings_.self);
}

// ---- updates ---------------------------------------------------------------------------------

void RaftReplica::carry_out(CoreUpdate update) {
  if (!update.failure.empty()) die("the Raft library failed: " + update.failure);
  if (is_alive_) store(core_.vote());
  if (!is_alive_) return;
  if (!update.entries.empty()) {
    if (update.first_index <= committed_) {
      return die(fmt::format("the leader tried to overwrite committed entry {} of the Raft log",
                             update.first_index));
    }
    reported_index_ = std::min(reported_index_, update.first_index - 1);
    entries_.append(update.first_index, update.entries);
    writer_->append(update.first_index, std::move(update.entries));
  }
  committed_ = std::max(committed_, core_.commit_index());
  for (const auto& [to, message] : update.messages) sender_.send(to, message);
}

void RaftReplica::store(RaftVote vote) {
  if (vote == stored_vote_) return;
  if (const auto stored = storage_.store_vote(vote); !stored) return die(stored.error().context);
  stored_vote_ = vote;
}

void RaftReplica::on_written() {
  if (is_alive_ && writer_->durable_index() > reported_index_) {
    reported_index_ = writer_->durable_index();
    carry_out(core_.entries_are_durable(reported_index_));
  }
  settle();
}

void RaftReplica::on_installed(const RaftSnapshot& snapshot) {
  if (!is_alive_) return;
  if (const auto restored = applier_.restore(snapshot); !restored) {
    return die(restored.error().context);
  }
  is_installing_ = false;
  reported_index_ = snapshot.point.index;
  carry_out(core_.snapshot_is_installed(snapshot.point));
}

void RaftReplica::settle() {
  apply_committed();
  if (is_alive_) take_snapshot_if_due();
  if (is_alive_) listener_.settled();
  if (is_alive_) sender_.announce_commit();
}

/// The followers alone can commit an entry. It is applied only once it is on this disk too, so
/// that a member's directory holds everything that the member has acknowledged (rule Q48).
void RaftReplica::apply_committed() {
  while (is_alive_ && applier_.index() < std::min(committed_, writer_->durable_index())) {
    const std::uint64_t index = applier_.index() + 1;
    const RaftEntry& entry = entries_.at(index);
    const auto first = applier_.apply(entry);
    if (!first) return die(first.error().context);
    if (*first) listener_.applied(index, **first);
    if (entry.kind == kRaftConfiguration) {
      carry_out(core_.configuration_is_committed(entries_.configuration_at(index)));
    }
  }
}

void RaftReplica::take_snapshot_if_due() {
  if (writer_->has_snapshot()) return;
  std::optional<std::string> bytes = applier_.take_snapshot_if_due();
  if (!bytes) return;
  const SnapshotPoint point = entries_.point_at(applier_.index());
  const unsigned kept = entries_.count_within(point.index, settings_.kept_entries, kRaftKeptBytes);
  writer_->save_snapshot({point, std::move(*bytes)}, kept);
  entries_.compact(point.index, kept);
  carry_out(core_.snapshot_is_taken(point, kept));
}

void RaftReplica::submit(std::uint8_t kind, std::vector<std::string> data) {
  std::vector<RaftEntry> entries;
  entries.reserve(data.size());
  for (std::string& bytes : data) entries.push_back({core_.vote().term, kind, std::move(bytes)});
  carry_out(core_.submit(entries));
}

// ---- time ------------------------------------------------------------------------------------

void RaftReplica::tick() {
  if (!is_alive_) return;
  core_.is_leader() ? tick_as_leader() : tick_as_follower();
  if (is_alive_) sender_.greet();
  settle();
}

void RaftReplica::tick_as_leader() {
  // Its heartbeats would prevent an election, although it can apply nothing.
  const bool is_hung = writer_->waited_ms() > kMostHungElections * settings_.election_ms;
  if (is_hung && !is_only_voter()) return resign();
  sender_.begin_tick();
  carry_out(core_.tick());
  if (is_alive_) sender_.end_tick();
}

void RaftReplica::tick_as_follower() {
  if (now_ms() < resigned_until_ms_) return;
  const bool may_restart = core_.has_timed_out() && writer_->is_idle();
  if (!entries_.configuration().has_vote(settings_.self)) {
    // The library grants no vote while it knows a leader, and a non-voter never forgets one. But a
    // candidate's newer configuration may have given this member a vote.
    if (may_restart && core_.leader()) restart_core(core_.vote());
  } else if (!is_only_voter()) {
    carry_out(core_.tick());
  } else if (may_restart) {
    restart_core(core_.vote());
  }
}

void RaftReplica::resign() {
  if (!is_alive_ || !core_.is_leader()) return;
  resigned_until_ms_ = now_ms() + kResignedElections * settings_.election_ms;
  // A leader steps down when it sees a later term.
  carry_out(core_.receive(settings_.self, AppendResult{core_.vote().term + 1, 0, 0}));
  settle();
}

// ---- messages --------------------------------------------------------------------------------

void RaftReplica::receive(core::NodeId from, const RaftMessage& message) {
  if (!is_alive_) return;
  std::visit([&](const auto& held) { handle(from, held); }, message);
  settle();
}

/// Whether a message from the leader of `term` goes to the library.
bool RaftReplica::accepts_leader(core::NodeId from, std::uint64_t term) {
  const std::uint64_t own_term = core_.vote().term;
  if (term < own_term) {
    sender_.post(from, AppendResult{own_term, 0, 0});  // The library's has an uninitialized field.
    return false;
  }
  if (term == own_term && core_.is_leader()) {
    die(fmt::format("node {} and this node are both the leader of term {}", core::raw(from), term));
  }
  return is_alive_;
}

void RaftReplica::handle(core::NodeId from, const AppendEntries& append) {
  if (!accepts_leader(from, append.term)) return;
  for (const AppendEntries& part :
       split_at_configurations(without_committed(entries_, committed_, append))) {
    const bool fits = entries_.term_at(part.previous_index) == part.previous_term;
    const bool has_configuration =
        !part.entries.empty() && part.entries.front().kind == kRaftConfiguration;
    // A leader appends a configuration only after the previous one is committed. The library must
    // know that, because it rolls back to its last committed configuration.
    if (fits && has_configuration && part.previous_index >= committed_) {
      const RaftConfiguration& previous = entries_.configuration_at(part.previous_index);
      if (previous.index != 0) carry_out(core_.configuration_is_committed(previous));
    }
    carry_out(core_.receive(from, part));
    if (!fits || !is_alive_) return;
  }
}

void RaftReplica::handle(core::NodeId from, const AppendResult& result) {
  if (result.rejected != 0) sender_.remind(from, result.last_index);
  const bool is_current = result.term == core_.vote().term;
  const auto kept = without_stale_rejection(result, is_current ? core_.match_index(from) : 0);
  if (kept) carry_out(core_.receive(from, *kept));
}

void RaftReplica::handle(core::NodeId from, const VoteRequest& request) {
  // The library never votes if its own configuration gives it no vote. The candidate's newer one
  // may, and then no leader could be elected without this member.
  const bool votes_anyway = !entries_.configuration().has_vote(settings_.self) && !core_.leader() &&
                            writer_->is_idle() &&
                            deserves_vote(entries_, core_.vote(), from, request);
  if (!votes_anyway) return carry_out(core_.receive(from, request));
  if (!request.is_trial) restart_core({request.term, core::raw(from)});
  if (is_alive_) sender_.post(from, VoteResult{request.term, true, request.is_trial});
}

void RaftReplica::handle(core::NodeId from, const VoteResult& result) {
  // In the other states the library reads the wrong member of a union.
  if (core_.is_candidate()) carry_out(core_.receive(from, result));
}

void RaftReplica::handle(core::NodeId from, const Greeting& greeting) {
  sender_.remind(from, greeting.last_index);
}

/// Rule Q31. A committed entry never leaves a log. Only this member can tell whether the sender
/// reacted to a late message.
void RaftReplica::handle(core::NodeId from, const Reminder& reminder) {
  if (entries_.last_index() >= reminder.last_index) return;
  const std::string why = fmt::format(
      "this node's data_dir is an old copy: the node acknowledged Raft entry {1} to node {0}, but "
      "its log ends at entry {2}. Rejoin the cluster with an empty data_dir",
      core::raw(from), reminder.last_index, entries_.last_index());
  world_.retire(why);
  die(why);
}

void RaftReplica::receive_snapshot(core::NodeId from, SnapshotHead head, std::string bytes) {
  if (!is_alive_ || is_installing_ || !are_distinct(head.servers)) return;
  if (!accepts_leader(from, head.term)) return;
  CoreUpdate update = core_.receive(from, head);
  const bool installs = update.installs_snapshot;
  carry_out(std::move(update));
  if (installs && head.last_index <= committed_) {
    die(fmt::format("the leader tried to overwrite committed entry {} of the Raft log",
                    head.last_index));
  }
  if (installs && is_alive_) {
    const SnapshotPoint point{
        head.last_index, head.last_term, {head.configuration_index, std::move(head.servers)}};
    is_installing_ = true;
    committed_ = point.index;
    entries_ = RaftEntries(point, point.index + 1, {});
    writer_->install_snapshot({point, std::move(bytes)});
  }
  settle();
}

}  // namespace adapters
