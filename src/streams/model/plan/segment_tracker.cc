#include "streams/model/plan/segment_tracker.h"

#include <utility>

namespace stream {
namespace {

constexpr std::uint64_t kTrialBatches = 4'096;

}  // namespace

void SegmentTracker::note_batch(core::StreamId stream, std::uint64_t file, std::uint64_t sequence,
                                std::uint64_t bytes) {
  if (!open_ || open_->file != file) {
    if (does_open_qualify() && open_->bytes >= limits_.least_bytes) {
      finished_.push_back(std::move(*open_));
    }
    open_ = TrackedSegment{.file = file, .first_sequence = sequence};
    is_open_disqualified_ = false;
  }
  if (open_->streams.size() == kMaxStreams) is_open_disqualified_ = true;
  if (is_open_disqualified_) return;
  open_->end_sequence = sequence + 1;
  open_->bytes += bytes;
  open_->batches += 1;
  // Small batches cannot qualify, and must not pay for the set.
  if (open_->batches >= kTrialBatches && !does_open_qualify()) is_open_disqualified_ = true;
  open_->streams.insert(stream);
}

void SegmentTracker::note_copied(std::uint64_t sequence) {
  while (!finished_.empty() && finished_.front().first_sequence <= sequence) finished_.pop_front();
  if (open_ && open_->first_sequence <= sequence) is_open_disqualified_ = true;
}

std::uint64_t SegmentTracker::first_spared() const {
  if (!finished_.empty()) return finished_.front().first_sequence;
  return does_open_qualify() ? open_->first_sequence : kNoLimit;
}

std::optional<TrackedSegment> SegmentTracker::take_finished() {
  if (finished_.empty()) return std::nullopt;
  TrackedSegment oldest = std::move(finished_.front());
  finished_.pop_front();
  return oldest;
}

bool SegmentTracker::does_open_qualify() const {
  return open_ && !is_open_disqualified_ &&
         open_->bytes >= limits_.least_average_batch * open_->batches;
}

}  // namespace stream
