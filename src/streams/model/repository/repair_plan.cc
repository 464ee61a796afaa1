#include "streams/model/repository/repair_plan.h"

#include <algorithm>

#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/state/retention.h"

namespace stream {
namespace {

const StreamRow* find_same_stream(const View& view, const DamagedExtent& damaged) {
  const StreamRow* row = view.find(damaged.stream);
  const bool is_same =
      row != nullptr && row->name == damaged.name && row->created_ms == damaged.created_ms;
  return is_same ? row : nullptr;
}

/// The extent may have been split since the backup, because some of its blocks were abandoned.
bool has_same_extent(const View& view, const DamagedExtent& damaged) {
  const StreamRow* row = find_same_stream(view, damaged);
  const Extent& wanted = damaged.extent;
  return row != nullptr && std::ranges::any_of(row->extents, [&wanted](const Extent& extent) {
           return extent == wanted ||
                  (extent.object == wanted.object && extent.bytes > wanted.bytes &&
                   extent.base <= wanted.base && extent.end >= wanted.end);
         });
}

}  // namespace

const ManifestObject* find_listed_object(const BackupManifest& manifest, core::ObjectId id) {
  const auto found = std::ranges::lower_bound(manifest.objects, id, {}, &ManifestObject::id);
  return found != manifest.objects.end() && found->id == id ? &*found : nullptr;
}

const ManifestObject* find_same_object(const BackupManifest& manifest, const View& view,
                                       const RepairTarget& target) {
  const ManifestObject* listed = find_listed_object(manifest, target.object.id);
  if (listed == nullptr) return nullptr;
  ManifestObject wanted = target.object;
  wanted.crc32c = listed->crc32c;
  const auto is_there = [&view](const DamagedExtent& one) { return has_same_extent(view, one); };
  return *listed == wanted && std::ranges::all_of(target.extents, is_there) ? listed : nullptr;
}

std::vector<Extent> find_same_records(const View& view, const DamagedExtent& damaged) {
  const StreamRow* row = find_same_stream(view, damaged);
  const Extent& wanted = damaged.extent;
  if (row == nullptr) return {};
  std::vector<Extent> found;
  std::uint64_t bytes = 0;
  for (const Extent& extent : row->extents) {
    if (extent.base < wanted.base) continue;
    if (extent.is_lost() || extent.end > wanted.end) break;
    found.push_back(extent);
    bytes += extent.bytes;
  }
  if (found.empty() || found.front().base != wanted.base) return {};
  const core::Offset end = found.back().end;
  const auto epoch = epoch_at({.name = "", .owner = {}, .epochs = damaged.epochs}, end - 1);
  if (!epoch || epoch != epoch_at(*row, end - 1)) return {};
  const core::WallMs newest_ms = std::ranges::max(found, {}, &Extent::newest_ms).newest_ms;
  // The size of a part cannot show whether key compaction has erased records, but the revision can.
  // The same holds if erasure has rewritten the extent.
  const bool is_same_revision = cleaner_row(*row).revision == damaged.revision;
  if (!damaged.removed.empty() && is_same_revision) return found;
  const bool is_same =
      end == wanted.end ? bytes == wanted.bytes && newest_ms == wanted.newest_ms
                        : bytes < wanted.bytes && newest_ms <= wanted.newest_ms && is_same_revision;
  return is_same ? found : std::vector<Extent>();
}

}  // namespace stream
