#include "streams/model/erasure/erasure_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/model/erasure/erasure_plan.h"
#include "streams/model/object/data_object.h"
#include "streams/model/rewind/rewinds.h"

namespace stream {
namespace {

std::string wal_label(core::Life life) {
  return fmt::format("node {} epoch {}", raw(life.node), raw(life.epoch));
}

void add_spared_forks(ErasureReport& report, const View& view) {
  std::size_t count = 0;
  for (const auto& [inheritance, nothing] : view.inheritances) {
    const StreamRow& parent = *view.find(inheritance.parent);
    if (!parent.deleted && inheritance.from >= parent.start) continue;
    if (++count > kMaxErasureEntries) {
      report.unlisted += 1;
      continue;
    }
    const StreamRow& fork = *view.find(inheritance.fork);
    const core::Offset end =
        parent.deleted ? fork.fork->offset : std::min(fork.fork->offset, parent.start);
    report.spared.push_back({"fork", fork.name,
                             fmt::format("inherits {} {} records of {}", end - inheritance.from,
                                         parent.deleted ? "deleted" : "trimmed", parent.name)});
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

ErasureReport report_erasure(const View& view) {
  ErasureReport report;
  for (const core::NodeId node : nodes_with_unerased_wals(view)) {
    report.waiting_for.push_back(fmt::format("the write-ahead log of node {}", raw(node)));
  }
  if (view.erasure.is_running() && report.waiting_for.empty()) {
    report.waiting_for.emplace_back("data objects to be rewritten and deleted");
  }
  if (view.erasure.is_running() && !view.backups.running.empty()) {
    report.waiting_for.emplace_back("the end of a running backup");
  }
  add_spared_forks(report, view);
  for (const CompletedBackup& backup : view.backups.completed) {
    report.spared.push_back(
        {"backup", backup.id, fmt::format("in {}, unless it was pruned", backup.location)});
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
