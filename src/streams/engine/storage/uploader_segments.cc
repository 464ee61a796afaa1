#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "streams/engine/storage/object_writer.h"
#include "streams/engine/storage/uploader.h"
#include "streams/model/features.h"

// The uploader's part in writing large batches only once: a finished WAL segment gets an index and
// becomes a data object. If anything prevents that, later rounds copy the segment's records.

namespace drivers {
namespace {

// Waiting for a segment's end may exceed --upload-bytes by at most this factor.
constexpr std::uint64_t kMaxUploadsPerSegment = 4;

}  // namespace

std::optional<stream::SegmentTracker> Uploader::make_tracker(const EngineOptions& options) {
  if (options.segments == nullptr) return std::nullopt;
  const std::uint64_t segment = options.segments->usual_bytes();
  const bool fits = segment <= options.object_bytes && 4 * segment <= options.backlog_bytes &&
                    segment <= kMaxUploadsPerSegment * options.upload_bytes;
  if (!fits) return std::nullopt;
  const std::uint64_t least_bytes = segment * options.segment_fill_percent / 100;
  return stream::SegmentTracker({options.segment_batch_bytes, least_bytes});
}

bool Uploader::may_link() const {
  return segments_ && context_.view()->nodes.cluster.supports(stream::feature::kSegmentObjects);
}

void Uploader::note_entry(core::StreamId stream, const WalPlace& place) {
  if (!segments_ || place.location.length == 0) return;
  segments_->note_batch(stream, place.location.file, place.sequence, place.location.length);
}

bool Uploader::has_enough_bytes() const {
  const bool links = may_link();
  if (links && segments_->has_finished()) return true;
  const std::uint64_t spared = links ? segments_->spared_open_bytes() : 0;
  return context_.active.dirty_bytes() >= context_.options.upload_bytes + spared;
}

bool Uploader::is_in_scope(const CachedBatch& batch) const {
  if (batch.life != context_.life) return true;
  if (scope_.segment) return batch.place.sequence < scope_.segment->end_sequence;
  return !scope_.spares_segments || !segments_ || batch.place.sequence < segments_->first_spared();
}

core::Offset Uploader::end_in_scope(const ActiveStream& stream) const {
  if (!stream.batches) return stream.durable;
  const auto beyond =
      std::partition_point(stream.batches->begin(), stream.batches->end(),
                           [this](const CachedBatch& batch) { return is_in_scope(batch); });
  return beyond == stream.batches->end() ? stream.durable : beyond->base;
}

/// Whether each of the segment's streams has all earlier records in data objects.
bool Uploader::is_next_for_all(const stream::TrackedSegment& segment) const {
  return std::ranges::all_of(segment.streams, [&](core::StreamId id) {
    if (!context_.active.dirty().contains(id)) return false;
    const CachedBatch* first = ActiveStreams::first_dirty(*context_.active.find(id));
    return first->life == context_.life && first->place.location.file == segment.file;
  });
}

ports::Task<core::Result<void>> Uploader::upload_segment(stream::TrackedSegment segment) {
  std::ranges::sort(segment.streams);
  const auto repeats = std::ranges::unique(segment.streams);
  segment.streams.erase(repeats.begin(), repeats.end());
  if (!is_next_for_all(segment)) co_return core::Result<void>{};
  std::optional<PhaseHold> uploading(std::in_place, context_.options.phases, Phase::upload);
  CO_TRY(const std::uint64_t bytes,
         co_await context_.options.segments->size(context_.life, segment.file));
  scope_.segment = std::move(segment);
  ObjectWriter writer(context_);
  Load load;
  CO_TRY(load.object, co_await writer.reserve());
  const core::Result<bool> linked = co_await link_segment(load, bytes);
  if (!linked || !*linked) co_await writer.abandon(load.object);
  if (!linked) co_return tl::unexpected<core::Error>(linked.error());
  if (!*linked) co_return core::Result<void>{};
  uploading.reset();
  co_return co_await complete(load);
}

/// Returns false if the segment's records must be copied instead.
ports::Task<core::Result<bool>> Uploader::link_segment(Load& load, std::uint64_t segment_bytes) {
  const stream::TrackedSegment& segment = *scope_.segment;
  const stream::DataObject object = ObjectWriter(context_).object(load.object);
  stream::ObjectBuilder builder(object, segment_bytes);
  CO_TRY_VOID(co_await fill_all(segment.streams, builder, load));
  // The index must list every batch in the file, or erasing its records would miss this copy.
  if (builder.size() != segment.bytes) co_return false;
  load.built = builder.finish();
  const std::string name = name_of(object);
  const core::Result<void> linked =
      co_await context_.options.segments->link(context_.life, segment.file, name, load.built.parts);
  if (linked) co_return true;
  if (linked.error().code != core::Errc::invalid) {
    co_return tl::unexpected<core::Error>(linked.error());
  }
  context_.log_line(
      "WAL segments cannot become data objects, so large appends are written twice: " +
      linked.error().context);
  segments_.reset();
  co_return false;
}

}  // namespace drivers
