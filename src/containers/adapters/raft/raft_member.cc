#include "containers/adapters/raft/raft_member.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/check.h"

namespace adapters {
namespace {

using core::Errc;
using core::NodeId;

constexpr std::size_t kMostQueued = 10'000;
constexpr std::size_t kMostQueuedBytes = std::size_t{64} << 20;
// What is handed to the library together; the next ones follow when all of these are committed.
constexpr std::size_t kMostInFlight = 1'000;
constexpr std::size_t kMostBytesInFlight = std::size_t{8} << 20;

unsigned milliseconds(core::Time time) {
  return static_cast<unsigned>(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

}  // namespace

MemberSettings settings_of(const RaftOptions& options) {
  return {.self = options.self,
          .election_ms = milliseconds(options.election_timeout),
          .heartbeat_ms = milliseconds(options.heartbeat),
          .snapshot_entries = options.snapshot_entries,
          .kept_entries = options.kept_entries,
          .seed = options.seed};
}

core::Error RaftMember::error_of(int status) {
  switch (status) {
    case RAFT_NOTLEADER: return {Errc::unavailable, "this node does not lead the log"};
    case RAFT_LEADERSHIPLOST:
    case RAFT_CANCELED: return {Errc::unknown, "this node lost the lead of the log meanwhile"};
    case RAFT_CANTCHANGE: return {Errc::conflict, "another change of members is under way"};
    case RAFT_DUPLICATEADDRESS: return {Errc::conflict, "another member has this address"};
    case RAFT_NOCONNECTION: return {Errc::conflict, "the member does not keep up with the log"};
    default:
      return {Errc::unknown, fmt::format("the raft library says: {}", raft_strerror(status))};
  }
}

RaftMember::RaftMember(raft_io& disk, AppliedLog& log, const MemberSettings& settings,
                       RaftWorld world, std::function<void()> changed)
    : settings_(settings),
      log_(log),
      changed_(std::move(changed)),
      io_(disk, settings.seed, std::move(world), [this] { after_event(); }) {
  connect_log();
}

core::Result<void> RaftMember::start() {
  const auto failed = [this](const char* what, int status) {
    const bool is_damaged = status == RAFT_CORRUPT || status == RAFT_MALFORMED;
    return core::fail(is_damaged ? Errc::corrupt : Errc::unavailable,
                      fmt::format("cannot {}: {} ({})", what, raft_.errmsg, raft_strerror(status)));
  };
  const raft_id self = core::raw(settings_.self);
  if (const int status = raft_init(&raft_, io_.interface(), &machine_, self, ""); status != 0) {
    return failed("use the log's directory", status);
  }
  is_initialised_ = true;
  raft_.data = this;
  raft_set_election_timeout(&raft_, settings_.election_ms);
  raft_set_heartbeat_timeout(&raft_, settings_.heartbeat_ms);
  raft_set_install_snapshot_timeout(&raft_, 20 * settings_.election_ms);  // Then it is sent again.
  raft_set_snapshot_threshold(&raft_, settings_.snapshot_entries);
  raft_set_snapshot_trailing(&raft_, std::max(settings_.kept_entries, 1u));  // 0: replaces the log.
  raft_set_pre_vote(&raft_, true);
  // Who gets a vote was seen to have caught up; the one slot for changes is not held for long.
  raft_set_max_catch_up_rounds(&raft_, 3);
  raft_set_max_catch_up_round_duration(&raft_, 4 * settings_.election_ms);
  if (const int status = raft_start(&raft_); status != 0) return failed("read the log", status);
  io_.begin();
  return {};
}

void RaftMember::close(std::function<void()> closed) {
  refuse_all();
  if (!is_initialised_) return closed();
  closed_ = std::move(closed);
  raft_close(&raft_, [](raft* ended) { static_cast<RaftMember*>(ended->data)->closed_(); });
}

void RaftMember::receive(NodeId from, const RaftMessage& message) {
  std::visit([&](const auto& held) { io_.receive(from, held); }, message);
}

void RaftMember::receive_snapshot(NodeId from, SnapshotHead head, std::string bytes) {
  io_.receive_snapshot(from, std::move(head), std::move(bytes));
}

// ---- the log that it applies to --------------------------------------------------------------

void RaftMember::connect_log() {
  machine_.version = 2;
  machine_.data = this;
  machine_.apply = [](raft_fsm* machine, const raft_buffer* entry, void** result) {
    *result = nullptr;
    return static_cast<RaftMember*>(machine->data)->apply(*entry);
  };
  machine_.snapshot = [](raft_fsm* machine, raft_buffer** buffers, unsigned* count) {
    return static_cast<RaftMember*>(machine->data)->take_snapshot(buffers, count);
  };
  machine_.snapshot_finalize = [](raft_fsm* machine, raft_buffer**, unsigned*) {
    static_cast<RaftMember*>(machine->data)->snapshot_ = std::string();
    return 0;
  };
  machine_.restore = [](raft_fsm* machine, raft_buffer* stored) {
    return static_cast<RaftMember*>(machine->data)->restore(*stored);
  };
}

int RaftMember::apply(const raft_buffer& entry) {
  const std::uint64_t index = raft_.last_applied + 1;
  auto batch = decode_batch({static_cast<const char*>(entry.base), entry.len});
  if (!batch) {
    io_.die(fmt::format("entry {} of raft's log: {}", index, batch.error().context));
    return RAFT_MALFORMED;
  }
  bytes_since_snapshot_ += entry.len;
  const core::Index first = log_.apply(std::move(*batch));
  if (!in_flight_.empty() && index == next_in_flight_) {
    const Answer<core::Index> answer = std::move(in_flight_.front().answer);
    in_flight_.pop_front();
    ++next_in_flight_;
    answer(first);
  }
  return 0;
}

/// The library asks after each entry beyond the threshold.
int RaftMember::take_snapshot(raft_buffer** buffers, unsigned* count) {
  // Rule Q47: it would keep a configuration that may yet be taken back.
  const bool is_agreed =
      raft_.configuration_uncommitted_index == 0 && raft_.configuration_index <= raft_.last_applied;
  // Writing all that there is pays when as much has come since.
  const bool pays = bytes_since_snapshot_ >= last_snapshot_bytes_;
  if (!is_agreed || !pays || io_.is_changing()) return RAFT_BUSY;
  snapshot_ = log_.encode();
  last_snapshot_bytes_ = snapshot_.size();
  bytes_since_snapshot_ = 0;
  snapshot_buffer_ = {snapshot_.data(), snapshot_.size()};
  *buffers = &snapshot_buffer_;
  *count = 1;
  return 0;
}

int RaftMember::restore(raft_buffer& stored) {
  const auto restored = log_.restore({static_cast<const char*>(stored.base), stored.len});
  if (!restored) {
    io_.die("a snapshot of raft's log: " + restored.error().context);
    return RAFT_MALFORMED;  // The library frees it.
  }
  last_snapshot_bytes_ = stored.len;
  bytes_since_snapshot_ = 0;
  raft_free(stored.base);
  return 0;
}

// ---- leading ---------------------------------------------------------------------------------

void RaftMember::after_event() {
  if (leads()) {
    if (led_term_ != raft_.current_term) begin_lead();
    submit();
    give_log_to_new();
  } else {
    refuse_all();
  }
  changed_();
}

/// The library appends nothing when it is elected, and would not know what is committed until
/// somebody proposes something.
void RaftMember::begin_lead() {
  refuse_all();  // What it was asked in an earlier lead.
  led_term_ = raft_.current_term;
  barrier_.data = this;
  const int status = raft_barrier(&raft_, &barrier_, [](struct raft_barrier* barrier, int result) {
    RaftMember& self = *static_cast<RaftMember*>(barrier->data);
    if (result == 0) self.settled_term_ = self.led_term_;
  });
  if (status != 0) io_.die(fmt::format("cannot begin to lead: {}", raft_strerror(status)));
}

void RaftMember::propose(std::string batch, Answer<core::Index> answer) {
  if (!io_.is_alive() || !leads()) return answer(tl::unexpected(error_of(RAFT_NOTLEADER)));
  if (queue_.size() >= kMostQueued || queued_bytes_ + batch.size() > kMostQueuedBytes) {
    return answer(core::fail(
        Errc::limit, fmt::format("{} batches of {} bytes wait for the log, at most {} of {} may",
                                 queue_.size(), queued_bytes_, kMostQueued, kMostQueuedBytes)));
  }
  queued_bytes_ += batch.size();
  queue_.push_back({std::move(batch), std::move(answer)});
  io_.settle();
}

/// One lot at a time: the library commits only what is the last entry at that moment, so that
/// steady proposals would put off every one of them.
void RaftMember::submit() {
  if (!is_settled() || !in_flight_.empty() || queue_.empty()) return;
  std::vector<raft_buffer> buffers;
  std::size_t bytes = 0;
  while (!queue_.empty() && buffers.size() < kMostInFlight && bytes < kMostBytesInFlight) {
    const std::string batch = std::exchange(queue_.front().batch, {});
    buffers.push_back({raft_malloc(batch.size()), batch.size()});
    CHECK(buffers.back().base != nullptr);
    batch.copy(static_cast<char*>(buffers.back().base), batch.size());
    bytes += batch.size();
    in_flight_.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  queued_bytes_ -= bytes;
  const int status =
      raft_apply(&raft_, &lot_, buffers.data(), static_cast<unsigned>(buffers.size()), nullptr);
  if (status != 0) io_.die(fmt::format("cannot append to the log: {}", raft_strerror(status)));
  next_in_flight_ = lot_.index;
}

void RaftMember::refuse_all() {
  queued_bytes_ = 0;
  for (const Proposal& proposal : std::exchange(queue_, {})) {
    proposal.answer(tl::unexpected(error_of(RAFT_NOTLEADER)));
  }
  for (const Proposal& proposal : std::exchange(in_flight_, {})) {
    proposal.answer(tl::unexpected(error_of(RAFT_LEADERSHIPLOST)));
  }
  if (!is_changing_ && change_answer_) end_change(RAFT_LEADERSHIPLOST);
}

}  // namespace adapters
