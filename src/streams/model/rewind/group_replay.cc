#include "streams/model/rewind/group_replay.h"

#include <algorithm>
#include <variant>

#include "streams/model/features.h"
#include "streams/model/rewind/rewinds.h"
#include "streams/model/topic.h"

namespace stream {
namespace {

constexpr int kNodeIdBits = 32;
// A loss mark has the time of the operator's machine, from before the nodes applied it.
constexpr core::WallMs kLossTimeMarginMs = 60'000;

const StreamRow* partition_row(const View& view, const StoredOffset& offset) {
  if (offset.stream != 0) return view.find(core::StreamId{offset.stream});
  return partition_of(view, offset.topic, offset.partition).row;
}

bool lower_to(StoredOffset& offset, std::optional<core::Offset> end) {
  if (!end || offset.offset <= static_cast<std::int64_t>(*end)) return false;
  offset.offset = static_cast<std::int64_t>(*end);
  offset.leader_epoch = -1;
  return true;
}

}  // namespace

StoredOpening opening_of(const View& view, core::NodeId node, std::size_t rewinds) {
  if (rewinds == 0 && !view.nodes.cluster.supports(feature::kRecordedLoss)) return {raw(node)};
  return {(std::uint64_t{rewinds + 1} << kNodeIdBits) | raw(node)};
}

void correct_by_leader_epoch(const View& view, StoredOffset& offset) {
  // Some clients send 0 instead of -1 when they track no epochs.
  if (view.nodes.abandoned.empty() || offset.leader_epoch <= 0) return;
  const StreamRow* row = partition_row(view, offset);
  const auto epoch = static_cast<core::Epoch>(offset.leader_epoch);
  // The coordinator's view can be behind that of the partition's owner.
  if (row != nullptr && epoch <= row->epoch) lower_to(offset, first_reassigned(view, *row, epoch));
}

void GroupReplay::apply(GroupRecord record, core::Epoch epoch) {
  epoch_ = epoch;
  if (const auto* opening = std::get_if<StoredOpening>(&record)) {
    open(*opening);
  } else if (auto* commit = std::get_if<StoredCommit>(&record)) {
    correct(*commit);
  } else if (auto* pending = std::get_if<StoredPending>(&record)) {
    correct(*pending);
  } else if (const auto* outcome = std::get_if<StoredOutcome>(&record)) {
    unended_.erase(outcome->producer);
  } else if (auto* classic = std::get_if<StoredGroup>(&record)) {
    if (renew(classic->at_ms)) {
      classic->members.clear();
      classic->leader.clear();
      classic->protocol.clear();
    }
  } else if (auto* consumers = std::get_if<StoredConsumers>(&record)) {
    if (renew(consumers->at_ms)) consumers->members.clear();
  }
  ledger_.apply(record);
}

bool GroupReplay::precedes_rewind(std::size_t index) const {
  const core::Life entry = view_.nodes.abandoned[index];
  if (!is_cluster_rewind(entry)) return known_.value_or(0) <= index;
  if (epoch_ >= entry.epoch || stream_.epoch < entry.epoch) return false;
  // A stream that was created between two rewinds also has epochs below that of the first.
  const bool is_last = index + 1 == view_.nodes.abandoned.size();
  return is_last || known_.value_or(0) <= index;
}

bool GroupReplay::precedes_any_rewind() const {
  for (std::size_t index = 0; index < view_.nodes.abandoned.size(); ++index) {
    if (precedes_rewind(index)) return true;
  }
  return false;
}

bool GroupReplay::precedes_loss(const Loss& mark, core::WallMs written_ms) const {
  if (!known_) return written_ms - kLossTimeMarginMs <= mark.at_ms;
  const auto& all = view_.nodes.abandoned;
  const auto entry = std::ranges::find(all, mark.life);
  return entry != all.end() && precedes_rewind(static_cast<std::size_t>(entry - all.begin()));
}

void GroupReplay::open(const StoredOpening& opening) {
  known_.reset();
  const std::uint64_t stamp = opening.node >> kNodeIdBits;
  if (stamp == 0) return;
  known_ = stamp - 1;
  // The producer's next transaction would otherwise commit the offsets of an aborted one.
  for (auto at = unended_.begin(); at != unended_.end();) {
    if (precedes_loss(at->second, now_ms_)) {
      ++at;
      continue;
    }
    ledger_.apply(StoredOutcome{at->first, false});
    has_corrections_ = true;
    at = unended_.erase(at);
  }
}

void GroupReplay::correct(StoredCommit& commit) {
  const auto& rewinds = view_.nodes.abandoned;
  if (rewinds.empty()) return;
  for (StoredOffset& offset : commit.offsets) {
    const StreamRow* row = partition_row(view_, offset);
    if (row == nullptr) continue;
    for (std::size_t index = 0; index < rewinds.size(); ++index) {
      if (!is_cluster_rewind(rewinds[index]) || !precedes_rewind(index)) continue;
      has_corrections_ |= lower_to(offset, rewound_end(*row, rewinds[index].epoch));
    }
    for (const Loss& mark : loss_marks(*row)) {
      if (precedes_loss(mark, commit.at_ms)) has_corrections_ |= lower_to(offset, mark.offset);
    }
  }
  renew(commit.at_ms);
}

void GroupReplay::correct(StoredPending& pending) {
  for (const Loss& mark : loss_marks(stream_)) {
    if (precedes_loss(mark, pending.commit.at_ms)) unended_.try_emplace(pending.producer, mark);
  }
  correct(pending.commit);
}

/// Returns whether the current record precedes a rewind, and then restarts its group's retention.
/// A group without members would otherwise lose its offsets as soon as an old backup is restored.
bool GroupReplay::renew(core::WallMs& written_ms) {
  if (!precedes_any_rewind()) return false;
  written_ms = std::max(written_ms, now_ms_);
  has_corrections_ = true;
  return true;
}

}  // namespace stream
