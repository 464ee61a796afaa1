#include "streams/engine/upload/upload_cut.h"

#include <algorithm>
#include <utility>

namespace drivers {

stream::ProducerTable producers_at_tail(const ActiveStream& stream) {
  stream::ProducerTable producers = stream.producers;
  if (!stream.undo) return producers;
  for (auto undo = stream.undo->rbegin(); undo != stream.undo->rend(); ++undo) {
    producers.undo(undo->producers);
  }
  return producers;
}

void UploadCut::save(const ActiveStream& stream) {
  const auto [found, is_new] = points_.try_emplace(stream.id);
  if (!is_new) return;
  Point& saved = found->second;
  saved.end = stream.durable;
  saved.is_ended = stream.ended.has_value();
  if (stream.is_dirty()) saved.producers = producers_at_tail(stream);
}

const UploadCut::Point* UploadCut::point(core::StreamId id) const {
  const auto found = points_.find(id);
  return found == points_.end() ? nullptr : &found->second;
}

bool UploadCut::needs_upload(const ActiveStream& stream) const {
  const Point* saved = point(stream.id);
  if (saved == nullptr) return stream.is_dirty();
  return stream.uploaded < saved->end || (saved->is_ended && !stream.end_committed);
}

void UploadCut::keep(const ActiveStream& stream) {
  if (stream.damage) return fail(*stream.damage);
  if (!needs_upload(stream)) return;
  save(stream);
  ActiveStream& copy = kept_.try_emplace(stream.id, stream.id).first->second;
  copy.epoch = stream.epoch;
  copy.durable = stream.durable;
  copy.uploaded = stream.uploaded;
  copy.dirty_bytes = stream.dirty_bytes;
  copy.ended = stream.ended;
  copy.end_committed = stream.end_committed;
  if (stream.batches) copy.batches = std::make_unique<std::deque<CachedBatch>>(*stream.batches);
}

ActiveStream* UploadCut::kept(core::StreamId id) {
  const auto found = kept_.find(id);
  return found == kept_.end() ? nullptr : &found->second;
}

void UploadCut::mark_kept(core::StreamId id, core::Offset upto, bool with_end) {
  ActiveStream* stream = kept(id);
  if (stream == nullptr) return;
  stream->uploaded = std::max(stream->uploaded, upto);
  stream->end_committed = stream->end_committed || with_end;
  if (!needs_upload(*stream)) kept_.erase(id);
}

void UploadCut::fail(const std::string& reason) {
  if (failure_.empty()) failure_ = reason.substr(0, stream::kMaxBackupTextBytes);
}

}  // namespace drivers
