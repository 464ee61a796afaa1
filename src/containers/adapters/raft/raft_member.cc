#include "containers/adapters/raft/raft_member.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace adapters {
namespace {

using core::Errc;
using core::NodeId;

constexpr std::size_t kMostQueued = 10'000;
constexpr std::size_t kMostQueuedBytes = std::size_t{64} << 20;
// In the log and not yet committed. Further proposals wait in the queue.
constexpr std::size_t kMostInFlight = 1'000;
constexpr std::size_t kMostBytesInFlight = std::size_t{8} << 20;

constexpr std::size_t kBarrierBytes = 8;

unsigned milliseconds(core::Time time) {
  return static_cast<unsigned>(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

auto not_the_leader() {
  return core::fail(Errc::unavailable,
                    "the cluster is electing a new leader; retry in a few seconds");
}

auto lost_the_lead() {
  return core::fail(Errc::unknown,
                    "this node lost leadership during the request, so the outcome is unknown");
}

}  // namespace

MemberSettings settings_of(const RaftOptions& options) {
  return {.self = options.self,
          .election_ms = milliseconds(options.election_timeout),
          .heartbeat_ms = milliseconds(options.heartbeat),
          .snapshot_entries = options.snapshot_entries,
          .kept_entries = std::max(options.kept_entries, 1u),
          .seed = options.seed};
}

RaftMember::RaftMember(RaftStorage& disk, AppliedLog& log, const MemberSettings& settings,
                       RaftWorld world, std::function<void()> changed)
    : settings_(settings),
      changed_(std::move(changed)),
      replica_(disk, log, settings, std::move(world),
               {[this](std::uint64_t index, core::Index first) { on_applied(index, first); },
                [this] { after_event(); }}) {}

void RaftMember::close(std::function<void()> closed) {
  refuse_all();
  replica_.close(std::move(closed));
}

void RaftMember::receive_snapshot(NodeId from, SnapshotHead head, std::string bytes) {
  replica_.receive_snapshot(from, std::move(head), std::move(bytes));
}

void RaftMember::after_event() {
  if (leads()) {
    if (led_term_ != replica_.core().vote().term) begin_lead();
    submit();
    promote_spare();
    advance_change();
  } else {
    refuse_all();
  }
  changed_();
}

void RaftMember::on_applied(std::uint64_t index, core::Index first) {
  if (in_flight_.empty() || in_flight_.front().index != index) return;
  const Submitted submitted = std::move(in_flight_.front());
  in_flight_.pop_front();
  bytes_in_flight_ -= submitted.bytes;
  submitted.answer(first);
}

/// A leader needs a committed entry of its own term before it may change the members. The library
/// appends one only if it has other voters and uncommitted entries.
void RaftMember::begin_lead() {
  refuse_all();  // What it was asked in an earlier lead.
  led_term_ = replica_.core().vote().term;
  if (replica_.entries().last_term() == led_term_) return;
  replica_.submit(kRaftBarrier, {std::string(kBarrierBytes, '\0')});
}

bool RaftMember::is_settled() const {
  return leads() &&
         replica_.entries().term_at(replica_.applied_index()) == replica_.core().vote().term;
}

void RaftMember::propose(std::string batch, Answer<core::Index> answer) {
  if (!replica_.is_alive() || !leads()) return answer(not_the_leader());
  if (queue_.size() >= kMostQueued || queued_bytes_ + batch.size() > kMostQueuedBytes) {
    return answer(core::fail(
        Errc::limit, fmt::format("the command log queue is full: {} batches with {} bytes are "
                                 "waiting, and the limit is {} batches or {} bytes",
                                 queue_.size(), queued_bytes_, kMostQueued, kMostQueuedBytes)));
  }
  queued_bytes_ += batch.size();
  queue_.push_back({std::move(batch), std::move(answer)});
  replica_.settle();
}

void RaftMember::submit() {
  if (!is_settled()) return;
  std::vector<std::string> batches;
  while (!queue_.empty() && in_flight_.size() < kMostInFlight &&
         bytes_in_flight_ < kMostBytesInFlight) {
    Proposal& next = queue_.front();
    const std::uint64_t index = replica_.entries().last_index() + 1 + batches.size();
    in_flight_.push_back({index, next.batch.size(), std::move(next.answer)});
    bytes_in_flight_ += next.batch.size();
    queued_bytes_ -= next.batch.size();
    batches.push_back(std::move(next.batch));
    queue_.pop_front();
  }
  if (!batches.empty()) replica_.submit(kRaftCommand, std::move(batches));
}

void RaftMember::refuse_all() {
  queued_bytes_ = 0;
  bytes_in_flight_ = 0;
  for (const Proposal& proposal : std::exchange(queue_, {})) proposal.answer(not_the_leader());
  for (const Submitted& proposal : std::exchange(in_flight_, {})) proposal.answer(lost_the_lead());
  if (change_) end_change(lost_the_lead());
}

}  // namespace adapters
