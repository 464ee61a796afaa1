#include "containers/adapters/raft/replica/raft_entries.h"

#include <utility>

#include "base/core/check.h"

namespace adapters {

RaftEntries::RaftEntries(SnapshotPoint snapshot, std::uint64_t first_index,
                         std::vector<RaftEntry> entries)
    : snapshot_index_(snapshot.index), snapshot_term_(snapshot.term), offset_(first_index - 1) {
  configurations_.front() = std::move(snapshot.configuration);
  for (RaftEntry& entry : entries) push(std::move(entry));
  CHECK(offset_ <= snapshot_index_ && snapshot_index_ <= last_index());
}

std::uint64_t RaftEntries::term_at(std::uint64_t index) const {
  if (index == snapshot_index_) return snapshot_term_;
  return index <= offset_ || index > last_index() ? 0 : at(index).term;
}

const RaftConfiguration& RaftEntries::configuration_at(std::uint64_t index) const {
  CHECK(index >= snapshot_index_);
  auto found = configurations_.rbegin();
  while (found->index > index) ++found;
  return *found;
}

SnapshotPoint RaftEntries::point_at(std::uint64_t index) const {
  return {index, term_at(index), configuration_at(index)};
}

void RaftEntries::append(std::uint64_t first_index, std::vector<RaftEntry> entries) {
  CHECK(first_index > snapshot_index_ && first_index <= last_index() + 1);
  entries_.resize(first_index - offset_ - 1);
  while (configurations_.back().index >= first_index) configurations_.pop_back();
  for (RaftEntry& entry : entries) push(std::move(entry));
}

void RaftEntries::push(RaftEntry entry) {
  const std::uint64_t index = last_index() + 1;
  if (entry.kind == kRaftConfiguration && index > snapshot_index_) {
    configurations_.push_back({index, decode_servers(entry.data)});
  }
  entries_.push_back(std::move(entry));
}

unsigned RaftEntries::count_within(std::uint64_t index, unsigned max_entries,
                                   std::size_t max_bytes) const {
  std::size_t bytes = 0;
  for (unsigned count = 0; count < max_entries && index - count > offset_; ++count) {
    bytes += at(index - count).data.size();
    if (bytes > max_bytes) return count == 0 ? 1 : count;
  }
  return max_entries;
}

void RaftEntries::compact(std::uint64_t index, std::uint64_t kept) {
  CHECK(index > snapshot_index_ && index <= last_index());
  snapshot_term_ = term_at(index);
  snapshot_index_ = index;
  while (configurations_.size() > 1 && configurations_[1].index <= index) {
    configurations_.pop_front();
  }
  for (; offset_ + kept < index; ++offset_) entries_.pop_front();
}

}  // namespace adapters
