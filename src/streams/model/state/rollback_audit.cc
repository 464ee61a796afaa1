#include "streams/model/state/rollback_audit.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/check.h"
#include "streams/model/archive/archive_format.h"
#include "streams/model/features.h"
#include "streams/model/leadership/opening.h"

namespace stream {
namespace {

// Keeps the error message readable; fsck lists all evidence.
constexpr std::size_t kMaxNamed = 4;

std::string text_of(core::Life life) {
  return fmt::format("node {} epoch {}", raw(life.node), raw(life.epoch));
}

std::string why_epoch_is_ahead(const View& view, core::StreamId stream, core::Epoch epoch) {
  if (stream >= view.next_stream) {
    return fmt::format("it has records of stream ID {}, which the command log never assigned",
                       raw(stream));
  }
  const StreamRow* row = view.find(stream);
  if (row == nullptr || epoch <= row->epoch) return {};
  return fmt::format("it has records of stream {} at epoch {}, and the command log is at epoch {}",
                     row->name, raw(epoch), raw(row->epoch));
}

/// The end of the records that forks inherit from `parent`.
core::Offset inherited_end(const View& view, core::StreamId parent) {
  core::Offset end = 0;
  const Inheritance lowest{.parent = parent};
  for (auto at = view.inheritances.from(lowest); at != view.inheritances.end(); ++at) {
    if ((*at).key.parent != parent) break;
    end = std::max(end, view.find((*at).key.fork)->fork->offset);
  }
  return end;
}

}  // namespace

core::Error rollback_error(core::Index log_end, const std::vector<RollbackEvidence>& evidence) {
  CHECK(!evidence.empty());
  std::string named;
  for (std::size_t i = 0; i < std::min(evidence.size(), kMaxNamed); ++i) {
    named += fmt::format("{}{} {} ({})", i == 0 ? "" : ", ", evidence[i].what, evidence[i].place,
                         evidence[i].reason);
  }
  if (evidence.size() > kMaxNamed)
    named += fmt::format(" and {} more", evidence.size() - kMaxNamed);
  return {core::Errc::corrupt,
          fmt::format("the command log ends at entry {} and is older than {}: it was restored from "
                      "an older copy, or a replica that was behind was promoted. No records were "
                      "deleted. {}",
                      raw(log_end), named, kRollbackRemedy)};
}

RollbackEvidence wal_evidence(core::Life life, const std::string& url, std::string reason) {
  return {"the write-ahead log", "of " + text_of(life) + (url.empty() ? "" : " in " + url),
          std::move(reason)};
}

bool is_registered(const cluster::Nodes& nodes, core::Life life) {
  const cluster::NodeRow* row = nodes.find(life.node);
  return row != nullptr && life.epoch <= row->epoch;
}

std::string why_entry_is_ahead(const View& view, core::Life writer, core::StreamId stream,
                               core::Epoch epoch) {
  const StreamRow* row = view.find(stream);
  // Every change of owner raises the epoch, until the last epoch is reached.
  if (row != nullptr && epoch == row->epoch && epoch < kLastStreamEpoch && row->owner != writer) {
    return fmt::format(
        "it has records of stream {} at epoch {}, which the command log assigned to {}", row->name,
        raw(epoch), text_of(row->owner));
  }
  if (row != nullptr && epoch == row->epoch && !has_epoch_begun(*row)) {
    return fmt::format(
        "it has records of stream {} at epoch {}, which the command log never opened", row->name,
        raw(epoch));
  }
  return why_epoch_is_ahead(view, stream, epoch);
}

std::optional<RollbackEvidence> check_object_name(const View& view, const DataObject& object) {
  if (predates_generation(object.life, view.archive.generation)) return std::nullopt;
  const ObjectRow* row = view.objects.find(object.id);
  std::string reason;
  if (row != nullptr) {
    if (row->life != object.life) reason = "its ID is reserved for " + text_of(row->life);
  } else if (object.id >= view.next_object) {
    reason = "its ID was never reserved";
  } else if (!is_registered(view.nodes, object.life)) {
    reason = text_of(object.life) + " was never registered";
  }
  if (reason.empty()) return std::nullopt;
  return RollbackEvidence{"object", name_of(object), std::move(reason)};
}

bool has_uncommitted_records(const View& view, const ObjectRun& run) {
  if (run.stream >= view.next_stream) return true;
  const StreamRow* row = view.find(run.stream);
  if (row == nullptr || run.end <= row->end) return false;
  // The operator accepted the loss of these records with `admin abandon-wal`.
  if (row->loss && run.base <= row->loss->offset && row->loss->offset < run.end) return false;
  return !row->deleted || row->end < inherited_end(view, run.stream);
}

std::set<core::ObjectId> committed_copies(const View& view, const std::vector<ObjectRun>& runs) {
  std::set<core::ObjectId> copies;
  for (const ObjectRun& run : runs) {
    const StreamRow* row = view.find(run.stream);
    if (row == nullptr) continue;
    for (const Extent& extent : row->extents) {
      if (extent.base < run.end && run.base < extent.end) copies.insert(extent.object);
    }
  }
  return copies;
}

void RollbackAudit::add_object_name(const View& view, const DataObject& object) {
  if (check_object_name(view, object)) unexplained_.push_back(object);
}

void RollbackAudit::add_uncommitted_object(const DataObject& object, std::vector<ObjectRun> runs,
                                           std::set<core::ObjectId> missing) {
  for (const ObjectRun& run : runs) in_wals_.try_emplace(run.stream);
  uncommitted_.push_back({object, std::move(runs), std::move(missing)});
}

void RollbackAudit::add_wal(core::Life life, const std::string& url, bool is_removed) {
  Wal& wal = wals_[life];
  wal.url = url;
  wal.is_removed = is_removed;
}

void RollbackAudit::add_entry(const View& view, core::Life life, const WalEntry& entry) {
  Wal& wal = wals_[life];
  wal.has_entries = true;
  if (!why_entry_is_ahead(view, life, entry.stream, entry.epoch).empty()) {
    wal.unexplained.emplace(entry.stream, entry.epoch);
  }
  const auto tracked = in_wals_.find(entry.stream);
  if (tracked == in_wals_.end()) return;
  Ranges& ranges = tracked->second;
  if (!ranges.empty() && ranges.back().second == entry.base) {
    ranges.back().second = entry.end;
  } else {
    ranges.emplace_back(entry.base, entry.end);
  }
}

void RollbackAudit::add_carried(const View& view, core::Life life, const ParsedWalBatch& batch) {
  if (!batch.log_segment) return;
  const auto segment = decode_segment(batch.log_segment->view());
  if (!segment || segment->entries.empty() || segment->log.generation < view.archive.generation)
    return;
  std::optional<CarriedEnd>& newest = wals_[life].carried;
  if (!newest || newest->index < segment->end())
    newest = CarriedEnd{segment->end(), segment->end_checksum()};
}

std::optional<CarriedEnd> RollbackAudit::carried_end(core::Life life) const {
  const auto wal = wals_.find(life);
  return wal == wals_.end() ? std::nullopt : wal->second.carried;
}

std::vector<RollbackEvidence> RollbackAudit::evidence(const View& view) const {
  std::vector<RollbackEvidence> found;
  for (const Uncommitted& uncommitted : uncommitted_) {
    std::string reason = why_ahead(view, uncommitted);
    if (!reason.empty())
      found.push_back({"object", name_of(uncommitted.object), std::move(reason)});
  }
  for (const auto& [life, wal] : wals_) {
    std::string reason = why_ahead(view, life, wal);
    if (!reason.empty()) found.push_back(wal_evidence(life, wal.url, std::move(reason)));
  }
  for (const DataObject& object : unexplained_) {
    if (auto one = check_object_name(view, object)) found.push_back(std::move(*one));
  }
  found.insert(found.end(), certain_.begin(), certain_.end());
  return found;
}

std::string RollbackAudit::why_ahead(const View& view, core::Life life, const Wal& wal) {
  if (view.nodes.is_abandoned(life)) return {};
  const bool is_needed = view.nodes.find(life) != nullptr;
  if (!is_needed && predates_generation(life, view.archive.generation)) return {};
  if (!is_registered(view.nodes, life)) return "that node and epoch were never registered";
  if (wal.is_removed && is_needed) {
    return "it is marked as removed after a recovery that the command log does not have";
  }
  if (wal.has_entries && life.epoch > view.nodes.find(life.node)->opened) {
    return "it has records, but the command log has no entry for opening it";
  }
  for (const auto& [stream, epoch] : wal.unexplained) {
    std::string reason = why_entry_is_ahead(view, life, stream, epoch);
    if (!reason.empty()) return reason;
  }
  if (!wal.is_carried_lost || !wal.carried) return {};
  return fmt::format("it carries entry {}, which is now missing or different",
                     raw(wal.carried->index));
}

/// A WAL is trimmed, and a merged object is deleted, only after the commit of the new object.
std::string RollbackAudit::why_ahead(const View& view, const Uncommitted& uncommitted) const {
  if (predates_generation(uncommitted.object.life, view.archive.generation)) return {};
  const ObjectRow* row = view.objects.find(uncommitted.object.id);
  // An orphan counts too: a node that missed the rollback may have used and freed its ID again.
  if (row != nullptr && row->state != ObjectState::reserved) return {};
  for (const ObjectRun& run : uncommitted.runs) {
    std::string reason = why_epoch_is_ahead(view, run.stream, run.epoch);
    if (!reason.empty()) return reason;
    if (!has_uncommitted_records(view, run) || !is_missing_from_wals(view, run)) continue;
    return fmt::format(
        "its commit is missing, and no write-ahead log has its records {} to {} of stream {}",
        run.base, run.end, view.find(run.stream)->name);
  }
  if (row == nullptr || !are_missing_copies_evidence(view)) return {};
  for (const core::ObjectId copy : committed_copies(view, uncommitted.runs)) {
    if (!uncommitted.missing.contains(copy) || !view.objects.find(copy)->is_needed()) continue;
    const DataObject gone{uncommitted.object.cluster, view.objects.find(copy)->life, copy};
    return fmt::format("its commit is missing, and it replaced object {}, which is gone",
                       name_of(gone));
  }
  return {};
}

/// False unless every unrecovered WAL of the stream's owner was read completely.
bool RollbackAudit::is_missing_from_wals(const View& view, const ObjectRun& run) const {
  const StreamRow& row = *view.find(run.stream);
  for (const cluster::LifeRow& unrecovered : view.nodes.lives) {
    if (unrecovered.life.node != row.owner.node) continue;
    const auto wal = wals_.find(unrecovered.life);
    if (wal == wals_.end() || !wal->second.is_complete) return false;
  }
  Ranges ranges = in_wals_.at(run.stream);
  std::sort(ranges.begin(), ranges.end());
  core::Offset covered = row.end;
  for (const auto& [base, end] : ranges) {
    if (base <= covered) covered = std::max(covered, end);
  }
  return covered < run.end;
}

bool are_missing_copies_evidence(const View& view) {
  return !view.nodes.cluster.supports(feature::kLogArchive) || !view.archive.has_base();
}

}  // namespace stream
