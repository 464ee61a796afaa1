#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "base/core/check.h"
#include "containers/adapters/raft/raft_io.h"

namespace adapters {

// What comes to a member, of RaftIo.

using core::NodeId;

namespace {

// Results that came before they may count. More are dropped: members repeat them.
constexpr std::size_t kMostHeld = 256;

char kNoAddress[] = "";  // The library wants one; we know members by number.

template <class T>
T* allocate(std::size_t count) {
  void* memory = raft_malloc(std::max<std::size_t>(count, 1) * sizeof(T));
  CHECK(memory != nullptr);
  return static_cast<T*>(memory);
}

/// As the library wants to own them: one block for the bytes of all entries, one for their array.
raft_entry* to_library(const std::vector<RaftEntry>& entries) {
  if (entries.empty()) return nullptr;
  std::size_t bytes = 0;
  for (const RaftEntry& entry : entries) bytes += entry.data.size();
  char* batch = allocate<char>(bytes);
  auto* made = allocate<raft_entry>(entries.size());
  char* at = batch;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const std::string& data = entries[i].data;
    std::memcpy(at, data.data(), data.size());
    made[i] = raft_entry{entries[i].term, entries[i].kind, {at, data.size()}, batch};
    at += data.size();
  }
  return made;
}

raft_message message_from(NodeId from, unsigned short type) {
  raft_message message{};
  message.type = type;
  message.server_id = core::raw(from);
  message.server_address = kNoAddress;
  return message;
}

}  // namespace

/// By what makes any leader step down: somebody is in a later term.
void RaftIo::resign() {
  if (!is_alive() || !leads()) return;
  resigned_until_ = disk_.time(&disk_) + 4 * raft_time{member().election_timeout};
  raft_message message =
      message_from(NodeId{static_cast<std::uint32_t>(member().id)}, RAFT_IO_APPEND_ENTRIES_RESULT);
  message.append_entries_result = {member().current_term + 1, 0, 0};
  deliver(message);
  settle();
}

void RaftIo::deliver(raft_message& message) {
  receive_(&io_, &message);
}

void RaftIo::receive(NodeId from, AppendEntries append) {
  if (!is_alive() || is_ending_) return;
  if (leads() && append.term == member().current_term) {
    return die(
        fmt::format("node {} leads in term {}, as this one does", core::raw(from), append.term));
  }
  if (const std::uint64_t conflict = first_conflict(append); conflict != 0) {
    // The disk's library mixes up what overlaps with a truncation. The leader repeats it.
    if (!appends_.empty() || !puts_.empty()) return;
    if (has_configuration_from(conflict)) {
      // The library keeps the configuration that goes, or looks for one that a snapshot replaced.
      // The next start reads the right one.
      is_ending_ = true;
      member().configuration_uncommitted_index = 0;
    }
  }
  heard_ = Point{append.term, append.last_index(), append.last_term()};
  leave_out_committed(append);
  raft_message message = message_from(from, RAFT_IO_APPEND_ENTRIES);
  message.append_entries = {
      append.term,      append.previous_index,      append.previous_term,
      append.committed, to_library(append.entries), static_cast<unsigned>(append.entries.size())};
  deliver(message);
  note_match();
  heard_.reset();
  settle();
}

/// What is committed is the same in every log. The library takes an entry for new if a snapshot has
/// taken its place here, and writes it behind the others: a message that comes a second time, after
/// that snapshot, would spoil the log.
void RaftIo::leave_out_committed(AppendEntries& append) const {
  const std::uint64_t committed = member().commit_index;
  const std::uint64_t committed_term = term_at(committed);
  if (append.previous_index >= committed || committed_term == 0) return;
  // If one of the two has lost what was committed, the library has to see it: it goes no further.
  std::uint64_t index = append.previous_index;
  const auto is_other = [&](std::uint64_t term) {
    return term_at(index) != 0 && term_at(index) != term;
  };
  if (is_other(append.previous_term)) return;
  for (const RaftEntry& entry : append.entries) {
    if (++index <= committed && is_other(entry.term)) return;
  }
  const std::uint64_t known = committed - append.previous_index;
  const auto left_out = std::min<std::uint64_t>(known, append.entries.size());
  append.entries.erase(append.entries.begin(),
                       append.entries.begin() + static_cast<std::ptrdiff_t>(left_out));
  append.previous_index = committed;
  append.previous_term = committed_term;
}

/// The first entry of the own log that taking `append` would drop; 0: none.
std::uint64_t RaftIo::first_conflict(const AppendEntries& append) const {
  if (append.term < member().current_term) return 0;
  const bool fits =
      append.previous_index == 0 || term_at(append.previous_index) == append.previous_term;
  if (!fits) return 0;
  std::uint64_t index = append.previous_index;
  for (const RaftEntry& entry : append.entries) {
    const std::uint64_t own = term_at(++index);
    if (own != entry.term) return own == 0 ? 0 : index;
  }
  return 0;
}

bool RaftIo::has_configuration_from(std::uint64_t index) const {
  const raft_log& log = member().log;
  for (; index <= last_index(); ++index) {
    if (index <= log.offset) continue;
    if (log.entries[(log.front + index - log.offset - 1) % log.size].type == RAFT_CHANGE)
      return true;
  }
  return false;
}

/// Entries of one index and term are equal, and so is all before them: if the own log has the last
/// one that the leader spoke of, both are the same up to there. What is committed is the same
/// anyway.
void RaftIo::note_match() {
  if (!heard_ || heard_->term != member().current_term) return;
  if (matched_.term != heard_->term) matched_ = Point{heard_->term, 0, 0};
  const bool is_same =
      heard_->index <= member().commit_index || term_at(heard_->index) == heard_->entry_term;
  if (is_same) matched_.index = std::max(matched_.index, heard_->index);
}

void RaftIo::receive(NodeId from, const AppendResult& result) {
  if (!is_alive() || is_ending_) return;
  if (result.rejected != 0) remind(from, result.last_index);
  if (is_outdated(from, result)) return;
  if (leads() && result.term == member().current_term && !may_count()) {
    if (held_.size() < kMostHeld) held_.emplace_back(from, result);
    return;
  }
  raft_message message = message_from(from, RAFT_IO_APPEND_ENTRIES_RESULT);
  message.append_entries_result = {result.term, result.rejected, result.last_index};
  deliver(message);
  settle();
}

/// It refuses what the member has said to have since. The library would begin from the front again,
/// with a snapshot if need be.
bool RaftIo::is_outdated(NodeId from, const AppendResult& result) const {
  if (!leads() || result.rejected == 0 || result.term != member().current_term) return false;
  const raft_configuration& members = member().configuration;
  for (unsigned i = 0; i < members.n; ++i) {
    if (members.servers[i].id != core::raw(from)) continue;
    return result.rejected <= member().leader_state.progress[i].match_index;
  }
  return false;
}

void RaftIo::release_held() {
  if (!leads()) held_.clear();
  if (!held_.empty() && may_count()) {
    for (const auto& [from, result] : std::exchange(held_, {})) {
      raft_message message = message_from(from, RAFT_IO_APPEND_ENTRIES_RESULT);
      message.append_entries_result = {result.term, result.rejected, result.last_index};
      deliver(message);
    }
  }
  if (installation_ && appends_.empty() && puts_.empty()) {
    install(*std::exchange(installation_, std::nullopt));
  }
}

void RaftIo::receive(NodeId from, const VoteRequest& request) {
  if (!is_alive() || is_ending_) return;
  raft_message message = message_from(from, RAFT_IO_REQUEST_VOTE);
  message.request_vote = {request.term,      core::raw(from), request.last_index,
                          request.last_term, false,           request.is_trial};
  // The library refuses if its own log gives it no vote. But the asker's log may be ahead and say
  // otherwise, and if that needs this vote nobody could ever lead.
  raft_server* own = self();
  const int role = own == nullptr ? RAFT_VOTER : std::exchange(own->role, RAFT_VOTER);
  deliver(message);
  if (own != nullptr) own->role = role;
  settle();
}

raft_server* RaftIo::self() {
  raft_configuration& members = member().configuration;
  for (unsigned i = 0; i < members.n; ++i) {
    if (members.servers[i].id == member().id) return &members.servers[i];
  }
  return nullptr;
}

void RaftIo::receive(NodeId from, const VoteResult& result) {
  if (!is_alive() || is_ending_) return;
  raft_message message = message_from(from, RAFT_IO_REQUEST_VOTE_RESULT);
  message.request_vote_result = {result.term, result.is_granted, TO_RAFT_TRIBOOL(result.is_trial)};
  deliver(message);
  settle();
}

void RaftIo::receive(NodeId from, const Greeting& greeting) {
  if (is_alive()) remind(from, greeting.last_index);
}

/// Rule Q31. What is committed never leaves a log again; only the member itself knows whether what
/// the other one has heard came late.
void RaftIo::receive(NodeId from, const Reminder& reminder) {
  if (!is_alive() || last_index() >= reminder.last_index) return;
  const std::string why = fmt::format(
      "this node's data_dir is an old copy: node {} was told that entry {} of raft's log is in it, "
      "and it ends at {}. The node has to join the cluster again with an empty data_dir",
      core::raw(from), reminder.last_index, last_index());
  world_.retire(why);
  die(why);
}

void RaftIo::receive_snapshot(NodeId from, SnapshotHead head, std::string bytes) {
  if (!is_alive() || is_ending_) return;
  installation_ = Installation{from, std::move(head), std::move(bytes)};
  settle();
}

void RaftIo::install(const Installation& taken) {
  const SnapshotHead& head = taken.head;
  if (leads() && head.term == member().current_term) return;
  raft_message message = message_from(taken.from, RAFT_IO_INSTALL_SNAPSHOT);
  raft_install_snapshot& install = message.install_snapshot;
  install.term = head.term;
  install.last_index = head.last_index;
  install.last_term = head.last_term;
  install.conf_index = head.configuration_index;
  raft_configuration_init(&install.conf);
  for (const RaftServer& server : head.servers) {
    const int status =
        raft_configuration_add(&install.conf, server.id, server.address.c_str(), server.role);
    if (status != 0) return raft_configuration_close(&install.conf);  // Two of one number.
  }
  install.data = {allocate<char>(taken.bytes.size()), taken.bytes.size()};
  std::memcpy(install.data.base, taken.bytes.data(), taken.bytes.size());
  heard_ = Point{head.term, head.last_index, head.last_term};
  deliver(message);
  note_match();
  heard_.reset();
}

}  // namespace adapters
