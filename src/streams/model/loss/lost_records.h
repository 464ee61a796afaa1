#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "streams/model/state/view.h"

namespace stream {

// Abandoned records stay in their stream as a lost extent (Extent::is_lost), so their offsets are
// never assigned again. See docs/internals/damaged-objects.md.

struct StreamExtent {
  core::StreamId stream{};
  Extent extent;
  bool operator==(const StreamExtent&) const = default;
};

/// The offsets from `base` to before `end`.
struct OffsetRange {
  core::Offset base = 0;
  core::Offset end = 0;
  bool operator==(const OffsetRange&) const = default;
};

/// Records that the readers of a stream cannot get.
struct LostRange {
  std::string stream;
  core::Offset base = 0;
  core::Offset end = 0;
  bool operator==(const LostRange&) const = default;
};

/// The extents that are not lost, by object. Visits every stream.
std::map<core::ObjectId, std::vector<StreamExtent>> live_extents(const View& view);

/// The loss of all records of these extents.
std::vector<ExtentLoss> whole_losses(const std::vector<StreamExtent>& extents);

/// Applies the losses, skips those that are malformed or whose extent is gone, and returns how many
/// it applied. Only a cluster at kRecordedLoss or above may get the resulting view.
std::size_t abandon_extents(View& view, const std::vector<ExtentLoss>& losses);

/// Whether the loss has the form that ExtentLoss describes.
bool is_well_formed(const ExtentLoss& loss);

/// Returns the ranges that `losses` make unreadable, also in forks, by stream ID and offset.
/// Adjacent ranges are joined. Trimmed records and deleted streams are left out.
std::vector<LostRange> affected_ranges(const View& view, const std::vector<ExtentLoss>& losses);

/// The abandoned ranges of a stream, inherited ones included, ascending and joined.
std::vector<OffsetRange> lost_ranges(const View& view, core::StreamId id);

/// Where the abandoned range ends that contains `offset`; none if the record was not abandoned.
std::optional<core::Offset> lost_until(const View& view, core::StreamId id, core::Offset offset);

/// For example "stream /orders: offsets 10 to 19".
std::string describe(const LostRange& range);

}  // namespace stream
