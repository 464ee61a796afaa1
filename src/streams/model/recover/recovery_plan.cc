#include "streams/model/recover/recovery_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "streams/model/state/retention.h"

namespace stream {
namespace {

// Keeps each line of the report readable.
constexpr std::size_t kMaxListedLosses = 20;

std::string list_some(const std::vector<std::string>& items) {
  const std::size_t shown = std::min(items.size(), kMaxListedLosses);
  std::string text;
  for (std::size_t i = 0; i < shown; ++i) text += (i == 0 ? "" : ", ") + items[i];
  return shown == items.size() ? text : fmt::format("{} and {} more", text, items.size() - shown);
}

/// An interrupted recovery can leave a copy that no log refers to. Its sources still exist.
bool is_unused_copy(const View& view, const WalSummary& wal) {
  return (raw(wal.life.epoch) + 1) % kEpochsPerGeneration == 0 && !is_needed(view, wal);
}

class RecoveryPlanner {
 public:
  explicit RecoveryPlanner(const RebuiltLog& log) : log_(log), view_(log.state.view) {}

  RecoveryPlan run(std::vector<const WalSummary*> wals,
                   const std::vector<UncommittedObject>& objects) && {
    for (const DiscardedRun& run : log_.discarded) check_discarded(run);
    std::ranges::stable_sort(wals, {}, &WalSummary::life);
    for (const WalSummary* wal : wals) check_wal(*wal);
    for (const UncommittedObject& object : objects) check_object(object);
    for (const WalSummary* wal : wals) plan_salvage(*wal);
    for (const auto& [id, row] : view_.streams) {
      const auto incomplete = incomplete_.find(row.owner.node);
      if (row.open && incomplete != incomplete_.end()) mark(id, incomplete->second);
    }
    for (auto& [id, loss] : plan_.marks) loss.offset = replayed_end(id);
    // No record is discarded without a reported loss.
    CHECK(!plan_.losses.empty() ||
          (plan_.cuts.empty() && plan_.marks.empty() && plan_.salvages.empty()));
    return std::move(plan_);
  }

 private:
  void check_discarded(const DiscardedRun& run) {
    const bool is_wal = run.source == EntrySource::wal;
    if (is_wal && run.fork) forks_.try_emplace(run.writer, &*run.fork);
    std::string line =
        run.fork ? fmt::format("{} has a different history from entry {} to entry {}", run.place,
                               raw(run.after) + 1, raw(run.end))
                 : fmt::format("{} continues after entry {}, but entries {} to {} are missing",
                               run.place, raw(run.after), raw(view_.applied) + 1, raw(run.after));
    // Data may have been deleted because of any archived change.
    const bool is_acted_on = run.source == EntrySource::archive && run.has_changes;
    if (run.fork && run.requests.empty() && !is_acted_on) {
      plan_.warnings.push_back(line + "; those entries contain no request and are discarded");
      return;
    }
    if (!run.requests.empty()) line += "; this discards " + list_some(run.requests);
    plan_.losses.push_back(std::move(line));
    if (is_wal) doubtful_.insert(run.writer);
  }

  void check_wal(const WalSummary& wal) {
    if (view_.nodes.is_abandoned(wal.life) || is_unused_copy(view_, wal)) return;
    const bool is_replayed = is_needed(view_, wal);
    if (wal.is_removed || !wal.missing.empty()) {
      if (!is_replayed) return;
      plan_.losses.push_back(
          fmt::format("{} is missing ({}); any records that the node had not uploaded are lost",
                      describe_wal(wal), wal.is_removed ? "it is marked as removed" : wal.missing));
      plan_.abandoned.insert(wal.life);
      incomplete_.try_emplace(wal.life.node, wal.life);
      return;
    }
    if (!wal.damage.empty()) note_damage(wal, is_replayed);
    std::vector<std::string> lost;
    for (const auto& [id, runs] : wal.streams) {
      for (const WalRun& run : runs) {
        if (fits(wal, id, run)) continue;
        plan_.cuts.try_emplace(std::tuple(wal.life, id, run.epoch), run.base);
        const StreamRow* row = reference_of(wal).find(id);
        lost.push_back(fmt::format("records {} to {} of stream {}", run.base, run.end,
                                   row == nullptr ? fmt::format("ID {}", raw(id)) : row->name));
        if (row != nullptr) mark(id, wal.life);
      }
    }
    if (!lost.empty()) {
      plan_.losses.push_back(
          fmt::format("{} has records that are corrupt or do not fit the "
                      "rebuilt command log: {}",
                      describe_wal(wal), list_some(lost)));
      doubtful_.insert(wal.life);
    }
    if (!doubtful_.contains(wal.life)) return;
    plan_.abandoned.insert(wal.life);
    if (is_replayed) plan_.salvages[wal.life.node].place = wal.place;
  }

  void note_damage(const WalSummary& wal, bool is_replayed) {
    const std::string line = fmt::format("{} is corrupt ({})", describe_wal(wal), wal.damage);
    const cluster::NodeRow* node = view_.nodes.find(wal.life.node);
    if (!is_replayed && node != nullptr && wal.life.epoch <= node->opened) {
      plan_.warnings.push_back(line + ", but it is no longer needed");
      plan_.abandoned.insert(wal.life);
      return;
    }
    plan_.losses.push_back(line + "; any records in its unreadable part are lost");
    doubtful_.insert(wal.life);
    if (is_replayed) incomplete_.try_emplace(wal.life.node, wal.life);
  }

  /// Two histories assign the same stream IDs and epochs after they part. A WAL of the discarded
  /// one may therefore use only what was assigned before.
  const View& reference_of(const WalSummary& wal) const {
    const auto fork = forks_.find(wal.life);
    return fork == forks_.end() ? view_ : *fork->second;
  }

  /// Whether the run is committed or deleted, or a replay will accept it.
  bool fits(const WalSummary& wal, core::StreamId id, const WalRun& run) {
    const bool is_replayed = is_needed(view_, wal);
    if (!is_replayed && log_.lacks(wal.origin, wal.origin_checksum)) return false;
    if (!why_entry_is_ahead(reference_of(wal), wal.life, id, run.epoch).empty()) return false;
    const StreamRow* row = view_.find(id);
    if (row == nullptr || run.end <= row->end) return true;
    const core::Offset from = std::max(run.base, row->end);
    const bool needs_epoch = from < run.end && !(row->deleted && run.end <= row->kept);
    const bool has_epoch = !needs_epoch || (epoch_at(*row, from) == run.epoch &&
                                            epoch_at(*row, run.end - 1) == run.epoch);
    const bool is_writable = is_replayed && row->owner.node == wal.life.node && !row->ended;
    if (is_writable && run.is_intact && has_epoch && from == replayed_end(id)) {
      ends_[id] = run.end;
      return true;
    }
    return row->deleted && !has_uncommitted_records(view_, {id, run.epoch, run.base, run.end});
  }

  void check_object(const UncommittedObject& object) {
    std::vector<std::string> lost;
    for (const ObjectRun& run : object.runs) {
      if (!has_uncommitted_records(view_, run) || run.end <= replayed_end(run.stream)) continue;
      const StreamRow* row = view_.find(run.stream);
      lost.push_back(
          fmt::format("records {} to {} of stream {}", run.base, run.end,
                      row == nullptr ? fmt::format("ID {}", raw(run.stream)) : row->name));
      if (row != nullptr) mark(run.stream, object.object.life);
    }
    if (lost.empty()) return;
    plan_.losses.push_back(fmt::format(
        "the commit of object {} is missing, and no usable write-ahead log has its content: {}",
        name_of(object.object), list_some(lost)));
  }

  /// A node's WALs are replayed in order and the copy comes last, so it must replace all of them.
  void plan_salvage(const WalSummary& wal) {
    const auto salvage = plan_.salvages.find(wal.life.node);
    if (salvage == plan_.salvages.end() || !is_needed(view_, wal)) return;
    plan_.abandoned.insert(wal.life);
    if (!wal.streams.empty()) salvage->second.sources.push_back(wal.life);
  }

  core::Offset replayed_end(core::StreamId id) const {
    if (const auto end = ends_.find(id); end != ends_.end()) return end->second;
    const StreamRow* row = view_.find(id);
    return row == nullptr ? 0 : row->end;
  }

  void mark(core::StreamId id, core::Life life) {
    if (view_.find(id) != nullptr) plan_.marks.try_emplace(id, Loss{life});
  }

  const RebuiltLog& log_;
  const View& view_;
  RecoveryPlan plan_;
  std::map<core::Life, const View*> forks_;
  std::set<core::Life> doubtful_;                  // WALs with content that will be lost.
  std::map<core::NodeId, core::Life> incomplete_;  // Nodes with WAL content that is unknown.
  std::map<core::StreamId, core::Offset> ends_;    // After the replay of the WALs checked so far.
};

}  // namespace

bool RecoveryPlan::keeps(core::Life writer, const ParsedWalEntry& parsed) const {
  const auto cut = cuts.find({writer, parsed.entry.stream, parsed.entry.epoch});
  return is_intact(parsed) && (cut == cuts.end() || parsed.entry.base < cut->second);
}

core::Life salvage_life(core::NodeId node, std::uint64_t generation) {
  return {node, core::Epoch{generation * kEpochsPerGeneration - 1}};
}

bool is_needed(const View& view, const WalSummary& wal) {
  const cluster::LifeRow* row = view.nodes.find(wal.life);
  return row != nullptr && row->wal.store == wal.place.store;
}

RecoveryPlan plan_recovery(const RebuiltLog& log, const std::vector<WalSummary>& wals,
                           const std::vector<UncommittedObject>& objects) {
  std::vector<const WalSummary*> all;
  all.reserve(wals.size());
  for (const WalSummary& wal : wals) all.push_back(&wal);
  return RecoveryPlanner(log).run(std::move(all), objects);
}

bool are_stores_ahead(const View& view, const std::vector<WalSummary>& wals,
                      const std::vector<DataObject>& listed,
                      const std::vector<UncommittedObject>& objects) {
  RollbackAudit audit;
  for (const DataObject& object : listed) audit.add_object_name(view, object);
  for (const UncommittedObject& one : objects)
    audit.add_uncommitted_object(one.object, one.runs, {});
  for (const WalSummary& wal : wals) {
    const bool is_old = raw(wal.life.epoch) <= view.archive.generation * kEpochsPerGeneration;
    if (!wal.missing.empty() || (is_old && !is_needed(view, wal))) continue;
    audit.add_wal(wal.life, wal.place.url, wal.is_removed);
    for (const auto& [id, runs] : wal.streams) {
      for (const WalRun& run : runs) {
        const WalEntry entry{.stream = id, .epoch = run.epoch, .base = run.base, .end = run.end};
        audit.add_entry(view, wal.life, entry);
      }
    }
    if (!wal.is_removed && wal.damage.empty()) audit.complete_wal(wal.life);
  }
  return !audit.evidence(view).empty();
}

}  // namespace stream
