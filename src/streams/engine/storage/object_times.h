#pragma once

#include <map>
#include <memory>

#include "base/ports/shared_result.h"
#include "streams/engine/local_node.h"
#include "streams/model/object/builder.h"

namespace drivers {

/// Finds out whether the maximum timestamps in a data object can be trusted. One incarnation is one
/// build and flags all of its objects alike, so only one object header of each is read.
class ObjectTimes {
 public:
  explicit ObjectTimes(EngineContext& context) : context_(context) {}

  /// Returns `unchecked` also if the object's header cannot be read.
  ports::Task<stream::BatchTimes> of(core::ObjectId id);

 private:
  /// The partitions of one request share the read of a header.
  using HeaderRead = ports::SharedResult<stream::BatchTimes>;

  ports::Task<stream::BatchTimes> read_header(core::ObjectId id, stream::DataObject object);

  EngineContext& context_;
  std::map<core::ObjectId, std::shared_ptr<HeaderRead>> reads_;
  std::map<core::Life, stream::BatchTimes> by_writer_;
};

}  // namespace drivers
