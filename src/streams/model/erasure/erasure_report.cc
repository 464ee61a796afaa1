#include "streams/model/erasure/erasure_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "streams/model/content_type.h"
#include "streams/model/erasure/erasure_plan.h"
#include "streams/model/object/data_object.h"
#include "streams/model/rewind/rewinds.h"

namespace stream {
namespace {

std::string wal_label(core::Life life) {
  return fmt::format("node {} epoch {}", raw(life.node), raw(life.epoch));
}

/// The records before `end` were removed from the stream `of`.
struct RemovedPrefix {
  const StreamRow* of = nullptr;
  core::Offset end = 0;
};

/// Returns the longest prefix of a fork that one of its ancestors has removed. `of_parent` is the
/// result for its parent.
RemovedPrefix inherited_removals(const StreamRow& fork, const StreamRow& parent,
                                 RemovedPrefix of_parent) {
  const core::Offset limit = fork.fork->offset;
  const core::Offset direct = parent.deleted ? limit : std::min(limit, parent.start);
  const core::Offset indirect = std::min(limit, of_parent.end);
  if (indirect > direct) return {of_parent.of, indirect};
  return {&parent, direct};
}

/// Describes the removed records of its ancestors that a fork has. Empty if there are none.
std::string describe_spared_fork(const StreamRow& row, const StreamRow& parent,
                                 RemovedPrefix removed) {
  const auto how = [](const StreamRow& from) { return from.deleted ? "deleted" : "trimmed"; };
  if (row.kept < removed.end) {
    return fmt::format("{} {} {} records of {}{}", row.start < removed.end ? "inherits" : "keeps",
                       removed.end - row.kept, how(*removed.of), removed.of->name,
                       row.start < removed.end ? "" : " for its own forks");
  }
  const ForkPoint& point = *row.fork;
  const bool has_copy =
      point.sub_offset > 0 && !is_json(row.config.content_type) && row.kept <= point.offset;
  if (!has_copy || (!parent.deleted && parent.start <= point.offset)) return {};
  return fmt::format("begins with {} bytes of a {} record of {}", point.sub_offset, how(parent),
                     parent.name);
}

void add_spared_forks(ErasureReport& report, const View& view) {
  std::size_t count = 0;
  std::map<core::StreamId, RemovedPrefix> removals;  // A parent's ID is below those of its forks.
  for (const auto& [id, row] : view.streams) {
    if (!row.fork) continue;
    const StreamRow& parent = *view.find(row.fork->parent);
    const RemovedPrefix removed = inherited_removals(row, parent, removals[row.fork->parent]);
    removals[id] = removed;
    if (row.deleted) continue;
    std::string detail = describe_spared_fork(row, parent, removed);
    if (detail.empty()) continue;
    if (++count > kMaxErasureEntries) {
      report.unlisted += 1;
    } else {
      report.spared.push_back({"fork", row.name, std::move(detail)});
    }
  }
}

void add_spared_objects(ErasureReport& report, const View& view) {
  std::size_t count = 0;
  for (const auto& [id, row] : view.objects) {
    if (row.state != ObjectState::committed || row.is_needed()) continue;
    if (++count > kMaxErasureEntries) {
      report.unlisted += 1;
      continue;
    }
    report.spared.push_back({"abandoned_object",
                             name_of(DataObject{view.nodes.cluster.identity, row.life, id}),
                             "stays until its abandoned records are trimmed or deleted"});
  }
}

}  // namespace

std::vector<std::string> erasure_waits(const View& view) {
  if (!view.erasure.is_running()) return {};
  std::vector<std::string> reasons;
  for (const core::NodeId node : nodes_with_unerased_wals(view)) {
    reasons.push_back(fmt::format("the write-ahead log of node {}", raw(node)));
  }
  if (reasons.empty()) reasons.emplace_back("data objects to be rewritten and deleted");
  if (!view.backups.running.empty()) reasons.emplace_back("the end of a running backup");
  return reasons;
}

ErasureReport report_erasure(const View& view) {
  ErasureReport report;
  add_spared_forks(report, view);
  for (const CompletedBackup& backup : view.backups.completed) {
    report.spared.push_back(
        {"backup", backup.id,
         fmt::format("in {}: only records that were removed after it began, unless it was pruned",
                     backup.location)});
  }
  for (const cluster::LifeRow& row : view.nodes.lives) {
    if (view.nodes.is_live(row.life)) continue;
    report.spared.push_back({"unrecovered_wal", wal_label(row.life),
                             fmt::format("in {}, until it is recovered", row.wal.url)});
  }
  for (const core::Life life : view.nodes.abandoned) {
    if (is_cluster_rewind(life)) continue;
    report.spared.push_back(
        {"abandoned_wal", wal_label(life), "until you delete what is left of it"});
  }
  add_spared_objects(report, view);
  return report;
}

}  // namespace stream
