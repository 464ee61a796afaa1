#include "streams/model/repository/backup_loss.h"

#include <fmt/format.h>

#include <algorithm>

#include "streams/model/features.h"
#include "streams/model/loss/lost_records.h"
#include "streams/model/rewind/rewinds.h"

namespace stream {

std::vector<MissingRecords> missing_records(const View& view, const BackupManifest& manifest) {
  std::vector<MissingRecords> missing;
  for (const LostRange& range : affected_ranges(view, manifest.losses)) {
    missing.push_back({range.stream, range.base, range.end});
  }
  for (const core::StreamId id : manifest.truncated) {
    if (const StreamRow* row = view.find(id)) missing.push_back({row->name, row->end});
  }
  return missing;
}

std::string describe(const MissingRecords& records) {
  if (records.end) return describe(LostRange{records.stream, records.base, *records.end});
  return fmt::format("stream {}: any records from offset {} on, which are in an unreadable WAL",
                     records.stream, records.base);
}

core::Result<void> mark_backup_losses(View& view, const BackupManifest& manifest) {
  if (!manifest.summary.is_partial) return {};
  const auto exists = [&view](core::StreamId id) { return view.find(id) != nullptr; };
  if (abandon_extents(view, manifest.losses) != manifest.losses.size() ||
      !std::ranges::all_of(manifest.truncated, exists)) {
    return core::fail(core::Errc::corrupt,
                      "the manifest lists a loss that the snapshot does not match");
  }
  for (const core::StreamId id : manifest.truncated) {
    const StreamRow& row = *view.find(id);
    mark_loss(view, id, Loss{row.owner, row.end, manifest.summary.began_ms});
  }
  view.nodes.cluster.format_level =
      std::max(view.nodes.cluster.format_level, feature::kRecordedLoss.level);
  return {};
}

}  // namespace stream
