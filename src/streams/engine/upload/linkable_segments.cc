#include "streams/engine/upload/linkable_segments.h"

#include <algorithm>

#include "streams/model/features.h"

namespace drivers {
namespace {

// Waiting for a segment's end may exceed --upload-bytes by at most this factor.
constexpr std::uint64_t kMaxUploadsPerSegment = 4;

std::optional<stream::SegmentTracker> make_tracker(const EngineOptions& options) {
  if (options.segments == nullptr) return std::nullopt;
  const std::uint64_t segment = options.segments->usual_bytes();
  const bool fits = segment <= options.object_bytes && 4 * segment <= options.backlog_bytes &&
                    segment <= kMaxUploadsPerSegment * options.upload_bytes;
  if (!fits) return std::nullopt;
  const std::uint64_t least_bytes = segment * options.segment_fill_percent / 100;
  return stream::SegmentTracker({options.segment_batch_bytes, least_bytes});
}

}  // namespace

LinkableSegments::LinkableSegments(const EngineContext& context)
    : context_(context), segments_(make_tracker(context.options)) {}

bool LinkableSegments::may_link() const {
  return segments_ && context_.view()->nodes.cluster.supports(stream::feature::kSegmentObjects);
}

void LinkableSegments::note_entry(core::StreamId stream, const WalPlace& place) {
  if (!segments_ || place.location.length == 0) return;
  segments_->note_batch(stream, place.location.file, place.sequence, place.location.length);
}

bool LinkableSegments::has_enough_bytes() const {
  const bool links = may_link();
  if (links && segments_->has_finished()) return true;
  const std::uint64_t spared = links ? segments_->spared_open_bytes() : 0;
  return context_.active.dirty_bytes() >= context_.options.upload_bytes + spared;
}

bool LinkableSegments::is_next_for_all(const stream::TrackedSegment& segment) const {
  return std::ranges::all_of(segment.streams, [&](core::StreamId id) {
    if (!context_.active.dirty().contains(id)) return false;
    const CachedBatch* first = ActiveStreams::first_dirty(*context_.active.find(id));
    return first->life == context_.life && first->place.location.file == segment.file;
  });
}

}  // namespace drivers
