#include "streams/model/retention/retention_memory.h"

#include <algorithm>

namespace stream {
namespace {

/// The earliest stored date that covers all records of the extent.
core::WallMs stored_date_of(const StreamRow& row, const Extent& extent, const ObjectRow& object) {
  if (!row.ages) return object.reserved_ms;
  const auto age = std::ranges::lower_bound(*row.ages, extent.end, {}, &StreamAge::end);
  return age == row.ages->end() ? object.reserved_ms : std::min(object.reserved_ms, age->at_ms);
}

}  // namespace

core::Offset RetentionMemory::observed_until(core::StreamId id, const StreamRow& row,
                                             core::WallMs keep_ms, const core::PlausibleTime& now) {
  // A date in the future blocks all later ones, because dates must ascend.
  const bool is_blocked = row.ages && now.is_future(row.ages->back().at_ms);
  if ((now.is_exact() && !is_blocked) || row.end == row.start) {
    observed_.erase(id);
    return 0;
  }
  const Observed present{row.end, now.monotonic()};
  Observed& observed = observed_.try_emplace(id, present).first->second;
  if (observed.end <= row.start) observed = present;
  return now.has_elapsed(observed.at, keep_ms) ? observed.end : 0;
}

core::Offset RetentionMemory::misdated_from(const View& view, core::StreamId id,
                                            const StreamRow& row, core::WallMs keep_ms,
                                            const core::PlausibleTime& now) {
  Misdated found{.from = row.end};
  bool is_inherited = false;
  for (const Extent& extent : row.extents) {
    // A timestamp in the future comes from a producer, and must not suspend the retention.
    if (extent.end <= row.start || now.is_future(extent.newest_ms)) continue;
    if (now.has_aged(extent.newest_ms, keep_ms)) continue;
    const ObjectRow* object = view.objects.find(extent.object);
    if (object == nullptr) continue;
    if (extent.newest_ms - kTakenWithinMs <= stored_date_of(row, extent, *object)) continue;
    found = {std::min(found.from, extent.base), std::max(found.newest_ms, extent.newest_ms)};
    is_inherited = is_inherited || object->life != row.owner;
  }
  if (is_inherited) misdated_.try_emplace(id, found);
  const auto known = misdated_.find(id);
  if (known == misdated_.end()) return found.from;
  if (!now.has_aged(known->second.newest_ms, keep_ms)) {
    return std::min(found.from, known->second.from);
  }
  misdated_.erase(known);
  return found.from;
}

void RetentionMemory::forget_deleted(const View& view) {
  const auto is_gone = [&view](const auto& entry) { return view.find(entry.first) == nullptr; };
  std::erase_if(observed_, is_gone);
  std::erase_if(misdated_, is_gone);
}

}  // namespace stream
