#include "streams/engine/storage/damaged_objects.h"

#include <algorithm>

namespace drivers {

void DamagedObjects::add(core::ObjectId object, const Part& part, const core::Error& error) {
  const bool is_missing = error.code == core::Errc::not_found;
  if (!is_missing && error.code != core::Errc::corrupt) return;
  Damage& damage = objects_[object];
  damage.is_missing = is_missing;
  damage.reason = is_missing ? "missing" : error.context;
  if (is_missing) return;
  if (part) {
    damage.blocks.emplace(part->info.position, *part);
  } else {
    damage.has_corrupt_index = true;
  }
}

void DamagedObjects::clear(core::ObjectId object, const Part& part) {
  const auto found = objects_.find(object);
  if (found == objects_.end()) return;
  Damage& damage = found->second;
  damage.is_missing = false;
  if (part) {
    damage.blocks.erase(part->info.position);
  } else {
    damage.has_corrupt_index = false;
  }
  if (!damage.is_whole() && damage.blocks.empty()) objects_.erase(found);
}

const DamagedObjects::Damage* DamagedObjects::find(core::ObjectId object) const {
  const auto found = objects_.find(object);
  return found == objects_.end() ? nullptr : &found->second;
}

bool DamagedObjects::affects(core::StreamId id, const stream::Extent& extent) const {
  const Damage* damage = find(extent.object);
  if (damage == nullptr || extent.is_lost()) return false;
  const auto is_in_extent = [&](const auto& one) {
    const StreamBlock& block = one.second;
    return block.stream == id && block.info.base < extent.end && extent.base < block.info.end;
  };
  return damage->is_whole() || std::ranges::any_of(damage->blocks, is_in_extent);
}

}  // namespace drivers
