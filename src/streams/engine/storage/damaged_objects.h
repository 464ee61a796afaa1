#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/core/result.h"
#include "streams/model/object/layout.h"
#include "streams/model/state/extent.h"

namespace drivers {

struct StreamBlock {
  core::StreamId stream{};
  stream::BlockInfo info;
};

/// The data objects that this node's reads found missing or corrupt. Background work avoids them.
/// DamageWatch removes the objects that are repaired or no longer needed.
class DamagedObjects {
 public:
  struct Damage {
    std::string reason;
    bool is_missing = false;
    bool has_corrupt_index = false;
    std::map<std::uint64_t, StreamBlock> blocks;  // The corrupt ones, by position.

    bool is_whole() const { return is_missing || has_corrupt_index; }
  };
  /// A block, or else the index.
  using Part = std::optional<StreamBlock>;

  /// Ignores errors other than `not_found` and `corrupt`.
  void add(core::ObjectId object, const Part& part, const core::Error& error);
  /// The object exists, and the part is intact or no longer needed.
  void clear(core::ObjectId object, const Part& part);
  void forget(core::ObjectId object) { objects_.erase(object); }

  /// The objects that fsck or a backup has found damaged, and that DamageWatch has yet to read.
  std::set<core::ObjectId>& suspects() { return suspects_; }

  const std::map<core::ObjectId, Damage>& all() const { return objects_; }
  const Damage* find(core::ObjectId object) const;
  /// Whether a record of a stream's extent is known to be unreadable. False for a lost extent.
  bool affects(core::StreamId id, const stream::Extent& extent) const;

 private:
  std::map<core::ObjectId, Damage> objects_;
  std::set<core::ObjectId> suspects_;
};

}  // namespace drivers
