#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "streams/ports/object_store.h"

namespace ports {

struct SegmentWrite {
  std::string name;
  std::uint64_t version = 0;   // Above that of every different, earlier write to the object.
  std::uint64_t position = 0;  // At most the object's size.
  std::vector<core::Bytes> parts;
};

/// An object store whose objects can also be changed, until they are sealed. Each call is atomic,
/// and durable when it returns. RADOS and the simulation implement it.
class SegmentStore : public ObjectStore {
 public:
  /// A write at position 0 creates a missing object. Repeating the newest write succeeds.
  ///
  /// conflict: the object is sealed, has a higher version, or is missing.
  /// unavailable, full: nothing was written. unknown: it may have been, or may be later.
  virtual Task<core::Result<void>> write(SegmentWrite write) = 0;

  /// Makes every later write to the object fail, whenever that write was sent. A missing object is
  /// created empty. `discards` also empties an existing one. Repeating it succeeds.
  virtual Task<core::Result<void>> seal(std::string name, bool discards) = 0;
};

}  // namespace ports
