#include "streams/model/recover/missing_objects.h"

#include <fmt/format.h>

#include "streams/model/object/data_object.h"

namespace stream {

std::set<core::ObjectId> find_missing_objects(const View& view, const ObjectSizes& listed) {
  std::set<core::ObjectId> missing;
  for (const auto& [id, row] : view.objects) {
    if (!row.is_needed()) continue;
    const auto found = listed.find(name_of(DataObject{view.nodes.cluster.identity, row.life, id}));
    if (found == listed.end() || found->second != row.bytes) missing.insert(id);
  }
  return missing;
}

void report_missing_objects(const View& view, const std::set<core::ObjectId>& missing,
                            RecoveryReport& report) {
  if (missing.empty()) return;
  std::vector<StreamExtent> lost;
  for (const auto& [id, extents] : live_extents(view)) {
    if (!missing.contains(id)) continue;
    const DataObject object{view.nodes.cluster.identity, view.objects.find(id)->life, id};
    report.missing_objects.push_back(name_of(object));
    lost.insert(lost.end(), extents.begin(), extents.end());
  }
  if (lost.empty()) return;
  report.missing_records = affected_ranges(view, whole_losses(lost));
  report.losses.push_back(fmt::format(
      "{} data objects are missing or have the wrong size, so their records are unreadable. Once a "
      "node runs, put them back with `clouduler admin repair --from BACKUP`, or abandon their "
      "records with `clouduler admin abandon-objects --i-accept-loss`",
      report.missing_objects.size()));
}

bool has_other_losses(const RecoveryReport& report) {
  return report.losses.size() > (report.missing_objects.empty() ? 0U : 1U);
}

}  // namespace stream
