#include "containers/adapters/raft/replica/raft_core.h"

#include <fmt/format.h>

#include "base/core/check.h"
#include "containers/adapters/raft/raft_library.h"

namespace adapters {
namespace {

// Entries sent to one member and not yet acknowledged. The library's default is 32.
constexpr unsigned kMostUnacknowledged = 4096;

// The version of the library's vote messages that has the pre-vote flag.
constexpr unsigned char kVoteMessageVersion = 2;

/// The library takes ownership of a message's memory. It gets this token to free instead.
void* ownership_token() {
  void* token = raft_malloc(1);
  CHECK(token != nullptr);
  return token;
}

std::vector<raft_entry> library_entries(const std::vector<RaftEntry>& entries) {
  void* batch = entries.empty() ? nullptr : ownership_token();
  std::vector<raft_entry> made;
  made.reserve(entries.size());
  for (const RaftEntry& entry : entries) made.push_back(library_entry(entry, batch));
  return made;
}

/// The library takes ownership of the result's configuration.
raft_snapshot_metadata library_metadata(const SnapshotPoint& point) {
  return {point.index, point.term, library_configuration(point.configuration.servers),
          point.configuration.index};
}

raft_event event_of(decltype(raft_event::type) type) {
  raft_event event{};
  event.type = type;
  return event;
}

raft_message message_of(decltype(raft_message::type) type) {
  raft_message message{};
  message.type = type;
  return message;
}

CoreMessage core_message_of(const raft_message& message) {
  switch (message.type) {
    case RAFT_APPEND_ENTRIES: {
      const raft_append_entries& append = message.append_entries;
      return SendEntries{append.prev_log_index, append.prev_log_term, append.n_entries};
    }
    case RAFT_APPEND_ENTRIES_RESULT: {
      const raft_append_entries_result& result = message.append_entries_result;
      return AppendResult{result.term, result.rejected, result.last_log_index};
    }
    case RAFT_REQUEST_VOTE: {
      const raft_request_vote& vote = message.request_vote;
      return VoteRequest{vote.term, vote.last_log_index, vote.last_log_term, vote.pre_vote};
    }
    case RAFT_REQUEST_VOTE_RESULT: {
      const raft_request_vote_result& vote = message.request_vote_result;
      return VoteResult{vote.term, vote.vote_granted, vote.pre_vote};
    }
    default:
      CHECK(message.type == RAFT_INSTALL_SNAPSHOT);  // We never request a leadership transfer.
      return SendSnapshot{};
  }
}

}  // namespace

RaftCore::RaftCore(const MemberSettings& settings, const RaftStorage& clock)
    : settings_(settings), clock_(clock), random_(settings.seed) {}

RaftCore::~RaftCore() {
  if (raft_) raft_close(raft_.get(), nullptr);
}

CoreUpdate RaftCore::start(RaftVote vote, const RaftEntries& entries, std::uint64_t applied_index) {
  if (raft_) raft_close(raft_.get(), nullptr);
  raft_ = std::make_unique<raft>();
  CHECK(raft_init(raft_.get(), nullptr, nullptr, core::raw(settings_.self), "") == 0);
  raft_seed(raft_.get(), static_cast<unsigned>(random_.next()));
  raft_set_election_timeout(raft_.get(), settings_.election_ms);
  raft_set_heartbeat_timeout(raft_.get(), settings_.heartbeat_ms);
  raft_set_max_inflight_entries(raft_.get(), kMostUnacknowledged);
  raft_set_pre_vote(raft_.get(), true);

  std::vector<raft_entry> stored;
  for (std::uint64_t index = entries.first_index(); index <= entries.last_index(); ++index) {
    stored.push_back(library_entry(entries.at(index)));
  }
  // To the library, the applied state is a snapshot. RaftSender can send it as one.
  raft_snapshot_metadata applied{};
  if (applied_index != 0) applied = library_metadata(entries.point_at(applied_index));
  raft_event event = event_of(RAFT_START);
  event.start = {vote.term,
                 vote.voted_for,
                 applied_index == 0 ? nullptr : &applied,
                 entries.first_index(),
                 stored.data(),
                 static_cast<unsigned>(stored.size())};
  return step(event);
}

CoreUpdate RaftCore::step(raft_event& event) {
  event.time = clock_.now_ms();
  raft_update update{};
  CoreUpdate result;
  if (const int status = raft_step(raft_.get(), &event, &update); status != 0) {
    result.failure = fmt::format("{} in event {}", raft_strerror(status), int{event.type});
    return result;
  }
  if ((update.flags & (RAFT_UPDATE_ENTRIES)) != 0) {
    result.first_index = update.entries.index;
    for (const raft_entry& entry : std::span(update.entries.batch, update.entries.n)) {
      result.entries.push_back(copy_of(entry));
    }
    raft_free(update.entries.batch[0].batch);
  }
  if ((update.flags & (RAFT_UPDATE_SNAPSHOT)) != 0) {
    result.installs_snapshot = true;
    raft_configuration_close(&update.snapshot.metadata.configuration);
    raft_free(update.snapshot.chunk.base);
  }
  for (const raft_message& message : std::span(update.messages.batch, update.messages.n)) {
    result.messages.emplace_back(core::NodeId{static_cast<std::uint32_t>(message.server_id)},
                                 core_message_of(message));
  }
  return result;
}

CoreUpdate RaftCore::deliver(core::NodeId from, raft_message& message) {
  message.server_id = core::raw(from);
  message.server_address = "";  // Members are addressed by number.
  raft_event event = event_of(RAFT_RECEIVE);
  event.receive.message = &message;
  return step(event);
}

CoreUpdate RaftCore::receive(core::NodeId from, const AppendEntries& append) {
  std::vector<raft_entry> entries = library_entries(append.entries);
  raft_message message = message_of(RAFT_APPEND_ENTRIES);
  message.append_entries = {0,
                            append.term,
                            append.previous_index,
                            append.previous_term,
                            append.committed,
                            entries.data(),
                            static_cast<unsigned>(entries.size())};
  return deliver(from, message);
}

CoreUpdate RaftCore::receive(core::NodeId from, const AppendResult& result) {
  raft_message message = message_of(RAFT_APPEND_ENTRIES_RESULT);
  message.append_entries_result = {0, result.term, result.rejected, result.last_index, 0, 0};
  return deliver(from, message);
}

CoreUpdate RaftCore::receive(core::NodeId from, const VoteRequest& request) {
  raft_message message = message_of(RAFT_REQUEST_VOTE);
  message.request_vote = {kVoteMessageVersion, request.term, core::raw(from), request.last_index,
                          request.last_term,   false,        request.is_trial};
  return deliver(from, message);
}

CoreUpdate RaftCore::receive(core::NodeId from, const VoteResult& result) {
  raft_message message = message_of(RAFT_REQUEST_VOTE_RESULT);
  message.request_vote_result = {kVoteMessageVersion, result.term, result.is_granted,
                                 result.is_trial,     0,           0};
  return deliver(from, message);
}

CoreUpdate RaftCore::receive(core::NodeId from, const SnapshotHead& head) {
  raft_message message = message_of(RAFT_INSTALL_SNAPSHOT);
  message.install_snapshot = {0,
                              head.term,
                              head.last_index,
                              head.last_term,
                              library_configuration(head.servers),
                              head.configuration_index,
                              {ownership_token(), 1}};
  return deliver(from, message);
}

CoreUpdate RaftCore::tick() {
  raft_event event = event_of(RAFT_TIMEOUT);
  return step(event);
}

CoreUpdate RaftCore::submit(const std::vector<RaftEntry>& entries) {
  std::vector<raft_entry> submitted = library_entries(entries);
  raft_event event = event_of(RAFT_SUBMIT);
  event.submit = {submitted.data(), static_cast<unsigned>(submitted.size())};
  return step(event);
}

CoreUpdate RaftCore::entries_are_durable(std::uint64_t index) {
  raft_event event = event_of(RAFT_PERSISTED_ENTRIES);
  event.persisted_entries = {index};
  return step(event);
}

CoreUpdate RaftCore::snapshot_is_installed(const SnapshotPoint& point) {
  raft_event event = event_of(RAFT_PERSISTED_SNAPSHOT);
  event.persisted_snapshot = {library_metadata(point), 0, true};
  return step(event);
}

CoreUpdate RaftCore::snapshot_is_taken(const SnapshotPoint& point, unsigned kept_entries) {
  raft_event event = event_of(RAFT_SNAPSHOT);
  event.snapshot = {library_metadata(point), kept_entries};
  return step(event);
}

CoreUpdate RaftCore::configuration_is_committed(const RaftConfiguration& configuration) {
  raft_event event = event_of(RAFT_CONFIGURATION);
  event.configuration = {configuration.index, library_configuration(configuration.servers)};
  return step(event);
}

RaftVote RaftCore::vote() const {
  return {raft_current_term(raft_.get()), raft_voted_for(raft_.get())};
}

bool RaftCore::is_leader() const {
  return raft_ && raft_state(raft_.get()) == RAFT_LEADER;
}

bool RaftCore::is_candidate() const {
  return raft_state(raft_.get()) == RAFT_CANDIDATE;
}

std::optional<core::NodeId> RaftCore::leader() const {
  raft_id id = 0;
  const char* address = nullptr;
  raft_leader(raft_.get(), &id, &address);
  if (id == 0) return std::nullopt;
  return core::NodeId{static_cast<std::uint32_t>(id)};
}

std::uint64_t RaftCore::commit_index() const {
  return raft_commit_index(raft_.get());
}

std::uint64_t RaftCore::match_index(core::NodeId node) const {
  raft_index index = 0;
  return raft_match_index(raft_.get(), core::raw(node), &index) == 0 ? index : 0;
}

bool RaftCore::has_timed_out() const {
  return clock_.now_ms() >= raft_timeout(raft_.get());
}

}  // namespace adapters
