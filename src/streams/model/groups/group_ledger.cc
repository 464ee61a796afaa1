#include "streams/model/groups/group_ledger.h"

#include <algorithm>

namespace stream {

DurableGroup& GroupLedger::touch(const std::string& group, core::WallMs at_ms) {
  DurableGroup& found = groups_[group];
  found.used_ms = std::max(found.used_ms, at_ms);
  return found;
}

void GroupLedger::apply(const GroupRecord& record) {
  if (const auto* classic = std::get_if<StoredGroup>(&record)) {
    DurableGroup& group = touch(classic->name, classic->at_ms);
    group.consumers.reset();
    group.classic = *classic;
  } else if (const auto* consumers = std::get_if<StoredConsumers>(&record)) {
    DurableGroup& group = touch(consumers->group, consumers->at_ms);
    group.classic.reset();
    if (!group.consumers) group.consumers.emplace(consumers->group);
    group.consumers->restore(*consumers, core::Time{});
  } else if (const auto* commit = std::get_if<StoredCommit>(&record)) {
    DurableGroup& group = touch(commit->group, commit->at_ms);
    for (const StoredOffset& offset : commit->offsets) group.offsets.commit(offset);
  } else if (const auto* pending = std::get_if<StoredPending>(&record)) {
    DurableGroup& group = touch(pending->commit.group, pending->commit.at_ms);
    group.offsets.stage(pending->producer, pending->commit.offsets);
  } else if (const auto* outcome = std::get_if<StoredOutcome>(&record)) {
    for (auto& [name, group] : groups_) {
      group.offsets.end_transaction(outcome->producer, outcome->commits);
    }
  } else if (const auto* removal = std::get_if<StoredRemoval>(&record)) {
    groups_.erase(removal->group);
  }
}

const DurableGroup* GroupLedger::find(const std::string& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

const GroupOffsets& GroupLedger::offsets(const std::string& group) const {
  static const GroupOffsets kEmpty{};
  const DurableGroup* found = find(group);
  return found == nullptr ? kEmpty : found->offsets;
}

bool GroupLedger::has_transaction(std::uint64_t producer) const {
  return std::any_of(groups_.begin(), groups_.end(), [producer](const auto& one) {
    return one.second.offsets.has_transaction(producer);
  });
}

std::vector<std::vector<std::string>> GroupLedger::snapshot(std::size_t batch_records) const {
  std::vector<std::vector<std::string>> batches;
  for (const auto& [name, group] : groups_) {
    if (batches.empty() || batches.back().size() >= batch_records) batches.emplace_back();
    std::vector<std::string>& batch = batches.back();
    if (group.classic) batch.push_back(encode_group_record(*group.classic));
    if (group.consumers) {
      batch.push_back(encode_group_record(group.consumers->whole(group.used_ms)));
    }
    for (const GroupRecord& record : group.offsets.records(name, group.used_ms)) {
      batch.push_back(encode_group_record(record));
    }
  }
  return batches;
}

}  // namespace stream
