#include "streams/model/groups/group_offsets.h"

#include <algorithm>

namespace stream {
namespace {

/// Whether `newer` replaces or deletes `older`, an offset of the same topic name and partition.
bool supersedes(const StoredOffset& newer, const StoredOffset& older) {
  return newer.offset >= 0 || newer.stream == 0 || newer.stream == older.stream;
}

}  // namespace

void GroupOffsets::set_committed(const Place& place, const StoredOffset& offset) {
  if (offset.offset >= 0) {
    committed_.insert_or_assign(place, offset);
    return;
  }
  const auto known = committed_.find(place);
  if (known != committed_.end() && supersedes(offset, known->second)) committed_.erase(known);
}

void GroupOffsets::commit(const StoredOffset& offset) {
  const Place place{offset.topic, offset.partition};
  set_committed(place, offset);
  const auto staged = staged_.find(place);
  if (staged == staged_.end()) return;
  std::erase_if(staged->second, [&](const Staged& one) { return supersedes(offset, one.offset); });
  if (staged->second.empty()) staged_.erase(staged);
}

void GroupOffsets::stage(std::uint64_t producer, const std::vector<StoredOffset>& offsets) {
  producers_.insert(producer);
  for (const StoredOffset& offset : offsets) {
    std::vector<Staged>& staged = staged_[{offset.topic, offset.partition}];
    std::erase_if(staged, [producer](const Staged& one) { return one.producer == producer; });
    staged.push_back({producer, offset});
  }
}

void GroupOffsets::end_transaction(std::uint64_t producer, bool commits) {
  if (producers_.erase(producer) == 0) return;
  for (auto& [place, staged] : staged_) {
    const auto own = std::find_if(staged.begin(), staged.end(), [producer](const Staged& one) {
      return one.producer == producer;
    });
    if (own == staged.end()) continue;
    if (commits) set_committed(place, own->offset);
    staged.erase(commits ? staged.begin() : own, own + 1);
  }
  std::erase_if(staged_, [](const auto& one) { return one.second.empty(); });
}

std::vector<GroupRecord> GroupOffsets::records(const std::string& group, core::WallMs at_ms) const {
  StoredCommit all{group, {}, at_ms};
  for (const auto& [place, offset] : committed_) all.offsets.push_back(offset);
  std::vector<GroupRecord> result;
  result.emplace_back(std::move(all));
  // Each partition's oldest staged offset first, then its second oldest, and so on.
  std::map<std::pair<std::size_t, std::uint64_t>, std::vector<StoredOffset>> by_rank;
  for (const std::uint64_t producer : producers_) by_rank.try_emplace({0, producer});
  for (const auto& [place, staged] : staged_) {
    for (std::size_t rank = 0; rank < staged.size(); ++rank) {
      by_rank[{rank, staged[rank].producer}].push_back(staged[rank].offset);
    }
  }
  for (auto& [key, offsets] : by_rank) {
    result.emplace_back(StoredPending{key.second, {group, std::move(offsets), at_ms}});
  }
  return result;
}

}  // namespace stream
