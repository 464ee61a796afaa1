#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "streams/format1/input_file.h"
#include "streams/model/object/layout.h"
#include "streams/model/producer/producer_table.h"

namespace format1 {

/// The path of a format-1 data object below the directory `objects`.
std::string old_object_path(const std::string& objects, core::ObjectId id);

/// The IDs of all format-1 data objects below the directory `objects`, ascending.
core::Result<std::vector<core::ObjectId>> list_old_objects(const std::string& objects);

/// One stream's records in a format-1 data object.
struct OldRun {
  std::vector<stream::BlockInfo> blocks{};  // Consecutive; never empty.
  std::string producers{};                  // Encoded; see decode_old_producers().
};

/// A format-1 data object whose index has been read. Errors name the file.
class OldObject {
 public:
  static core::Result<OldObject> open(const std::string& objects, core::ObjectId id);

  const std::string& path() const { return file_.path(); }

  /// Null if the object has no records of that stream.
  const OldRun* find(core::StreamId id) const;

  /// Returns the record batches of a block after checking its checksum.
  core::Result<std::string> read(const stream::BlockInfo& block) const;

 private:
  bool parse_index(std::string_view bytes);

  InputFile file_;
  std::map<core::StreamId, OldRun> runs_;
};

/// Format 1 did not store when a producer last appended, so each one gets the time `now_ms`.
core::Result<stream::ProducerTable> decode_old_producers(std::string_view bytes,
                                                         core::WallMs now_ms);

}  // namespace format1
