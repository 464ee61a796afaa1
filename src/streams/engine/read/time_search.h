#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/engine/engine.h"
#include "streams/engine/storage/object_times.h"
#include "streams/model/plan/time_plan.h"

namespace drivers {

struct TimedOffset {
  core::Offset offset = 0;
  core::WallMs timestamp = 0;
};

/// Finds records by their timestamp. Skips extents and blocks by their maximum timestamp. In data
/// objects of earlier releases that value may be too low, so their blocks are read once and the
/// true value is cached.
class TimeSearch {
 public:
  using Result = core::Result<std::optional<TimedOffset>>;

  explicit TimeSearch(Engine& engine);

  /// Returns the first record whose timestamp is at least `time`; none if there is no such record.
  /// `facts` are those of the stream `name`.
  ports::Task<Result> first_since(std::string name, stream::StreamFacts facts, core::WallMs time);

  /// Returns the first record with the largest timestamp; none if no record has a timestamp.
  ports::Task<Result> newest(std::string name, stream::StreamFacts facts);

 private:
  ports::Task<Result> scan(std::string name, stream::StreamFacts facts, core::WallMs time,
                           bool wants_newest);
  ports::Task<core::Result<core::Offset>> skip_older(core::StreamId id, core::Offset from,
                                                     core::WallMs time);
  ports::Task<core::Result<core::Offset>> skip_in_run(stream::StoredRun run, core::Offset from,
                                                      core::WallMs time);
  ports::Task<core::Result<core::WallMs>> newest_in(stream::StoredRun run, stream::BlockInfo block);

  Engine& engine_;
  ObjectTimes object_times_;
  Slice slice_;
  /// The largest record timestamp of unchecked blocks, by object and position in it.
  std::map<std::pair<core::ObjectId, std::uint64_t>, core::WallMs> block_times_;
};

}  // namespace drivers
