#pragma once

#include <span>
#include <string>
#include <vector>

#include "streams/model/loss/lost_records.h"
#include "streams/model/object/index.h"

namespace stream {

/// The records that cannot be read from an object.
struct ObjectDamage {
  std::string reason{};              // The first fault, which names the object.
  std::vector<ExtentLoss> losses{};  // Empty: every extent is readable.
  bool operator==(const ObjectDamage&) const = default;
};

/// The blocks that make up a live extent; empty if the index has no such blocks.
std::span<const BlockInfo> blocks_of(const ObjectIndex& index, const StreamExtent& live);

/// Checks the parts of an object that the readers of `extents` need: the footer, the index and the
/// blocks of those extents. `bytes` is the whole object as stored. Fails with `invalid` if a newer
/// release wrote it.
core::Result<ObjectDamage> find_damage(const DataObject& object, const core::Bytes& bytes,
                                       const std::vector<StreamExtent>& extents);

/// The damage if the store does not have the object.
ObjectDamage damage_of_missing(const DataObject& object, const std::vector<StreamExtent>& extents);

struct ObjectPage {
  std::vector<core::ObjectId> objects;
  std::optional<core::ObjectId> next;  // The first object of the next page; none on the last page.
};

/// Returns the objects with live records from the ID `from` on. The page ends with the object that
/// reaches either limit.
ObjectPage page_of_objects(const View& view, core::ObjectId from, std::size_t max_objects,
                           std::uint64_t max_bytes = UINT64_MAX);

}  // namespace stream
