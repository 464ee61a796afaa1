#include "streams/model/erasure/erasure_report.h"

#include <fmt/format.h>

#include <algorithm>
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

/// Describes the removed records of its parent that a fork has. Empty if there are none.
std::string describe_spared_fork(const View& view, const StreamRow& row) {
  const ForkPoint& point = *row.fork;
  const StreamRow& parent = *view.find(point.parent);
  const char* how = parent.deleted ? "deleted" : "trimmed";
  const core::Offset end = parent.deleted ? point.offset : std::min(point.offset, parent.start);
  if (row.kept < end) {
    return fmt::format("inherits {} {} records of {}", end - row.kept, how, parent.name);
  }
  const bool has_copy =
      point.sub_offset > 0 && !is_json(row.config.content_type) && row.kept <= point.offset;
  if (!has_copy || (!parent.deleted && parent.start <= point.offset)) return {};
  return fmt::format("begins with {} bytes of a {} record of {}", point.sub_offset, how,
                     parent.name);
}

void add_spared_forks(ErasureReport& report, const View& view) {
  std::size_t count = 0;
  for (const auto& [id, row] : view.streams) {
    if (!row.fork || row.deleted) continue;
    std::string detail = describe_spared_fork(view, row);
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

std::vector<std::string> reasons_to_wait(const View& view) {
  std::vector<std::string> reasons;
  for (const core::NodeId node : nodes_with_unerased_wals(view)) {
    reasons.push_back(fmt::format("the write-ahead log of node {}", raw(node)));
  }
  if (reasons.empty()) reasons.emplace_back("data objects to be rewritten and deleted");
  if (!view.backups.running.empty()) reasons.emplace_back("the end of a running backup");
  return reasons;
}

}  // namespace

ErasureReport report_erasure(const View& view) {
  // Clients poll a running round, and listing what is spared reads every row.
  if (view.erasure.is_running()) return {.waiting_for = reasons_to_wait(view)};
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
