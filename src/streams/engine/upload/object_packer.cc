#include "streams/engine/upload/object_packer.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/core/check.h"
#include "streams/engine/lifecycle/producer_load.h"
#include "streams/engine/storage/batch_load.h"

namespace drivers {
namespace {

// Bounds the time for applying one commit. Further streams wait for the next object.
constexpr std::size_t kStreamsPerObject = 4'096;
// Each upload stores a stream's whole producer table. If that table is large, and larger than the
// new records, the stream skips up to this many uploads.
constexpr std::uint8_t kMostPassedOver = 15;
constexpr std::size_t kLargeTable = 64u << 10;
constexpr std::size_t kBytesPerProducer = 40;

// The most bytes of one stream between two pauses.
constexpr std::uint64_t kBytesAtOnce = 2u << 20;
// This many bytes count as one step of a slice.
constexpr std::uint64_t kPackBytesPerStep = 1'024;

/// Batches from the WAL of another incarnation may have been written by an earlier release.
stream::BatchTimes times_of(const std::vector<CachedBatch>& batches, core::Life self) {
  const bool are_own = std::all_of(batches.begin(), batches.end(),
                                   [self](const CachedBatch& batch) { return batch.life == self; });
  return are_own ? stream::BatchTimes::checked : stream::BatchTimes::unchecked;
}

}  // namespace

bool ObjectPacker::is_in_scope(const CachedBatch& batch) const {
  if (batch.life != context_.life) return true;
  if (segment_end_) return batch.place.sequence < *segment_end_;
  return !spares_segments_ || !segments_.tracker() ||
         batch.place.sequence < segments_.tracker()->first_spared();
}

core::Offset ObjectPacker::end_in_scope(const ActiveStream& stream) const {
  if (!stream.batches) return stream.durable;
  const auto beyond =
      std::partition_point(stream.batches->begin(), stream.batches->end(),
                           [this](const CachedBatch& batch) { return is_in_scope(batch); });
  return beyond == stream.batches->end() ? stream.durable : beyond->base;
}

/// Whether the stream may skip this upload without making a takeover replay too many WAL records.
bool ObjectPacker::may_wait(const ActiveStream& stream, const CachedBatch& first) const {
  const std::size_t table = stream.producers.size() * kBytesPerProducer;
  return table > std::max(kLargeTable, stream.dirty_bytes) &&
         stream.passed_over < kMostPassedOver && first.life == context_.life &&
         trimmer_.next_sequence() - first.place.sequence < context_.options.upload_records;
}

ports::Task<ObjectPacker::Choice> ObjectPacker::choose() {
  struct Candidate {
    core::Life life;
    std::uint64_t sequence = 0;
    core::StreamId id{};
    std::uint64_t bytes = 0;
  };
  std::vector<Candidate> candidates;
  const std::set<core::StreamId>& dirty = context_.active.dirty();
  core::StreamId last{};
  for (auto at = dirty.begin(); at != dirty.end(); at = dirty.upper_bound(last)) {
    last = *at;
    ActiveStream* stream = context_.active.find(last);
    const CachedBatch* first = ActiveStreams::first_dirty(*stream);
    CHECK(first != nullptr);
    const bool is_wanted = is_in_scope(*first);
    if (is_wanted && !backup_.cut() && may_wait(*stream, *first)) {
      stream->passed_over += 1;
    } else if (is_wanted && (!backup_.cut() || backup_.cut()->needs_upload(*stream))) {
      candidates.push_back({first->life, first->place.sequence, last, stream->dirty_bytes});
    }
    if (slice_.is_full()) co_await slice_.pause();
  }
  if (backup_.cut()) {
    for (const auto& [id, kept] : backup_.cut()->all_kept()) {
      candidates.push_back({context_.life, 0, id, kept.dirty_bytes});
    }
  }
  const auto is_older = [](const Candidate& left, const Candidate& right) {
    return std::tie(left.life, left.sequence, left.id) <
           std::tie(right.life, right.sequence, right.id);
  };
  const std::size_t most = std::min(candidates.size(), kStreamsPerObject);
  const auto end = candidates.begin() + static_cast<std::ptrdiff_t>(most);
  std::partial_sort(candidates.begin(), end, candidates.end(), is_older);
  Choice choice;
  std::vector<core::StreamId>& chosen = choice.streams;
  std::uint64_t bytes = 0;
  for (auto one = candidates.begin(); one != end && bytes < context_.options.object_bytes; ++one) {
    bytes += one->bytes;
    chosen.push_back(one->id);
  }
  choice.has_rest = chosen.size() < candidates.size();
  std::sort(chosen.begin(), chosen.end());
  // A stream that was deleted during a pause is a candidate twice.
  chosen.erase(std::unique(chosen.begin(), chosen.end()), chosen.end());
  co_return choice;
}

/// Returns the batches from `from` up to `until`, as many as are packed between two pauses.
std::vector<CachedBatch> ObjectPacker::next_batches(const ActiveStream& stream, core::Offset from,
                                                    core::Offset until) {
  std::vector<CachedBatch> found;
  if (!stream.batches) return found;
  std::uint64_t bytes = 0;
  auto at = std::partition_point(stream.batches->begin(), stream.batches->end(),
                                 [from](const CachedBatch& batch) { return batch.end <= from; });
  for (; at != stream.batches->end() && at->end <= until; ++at) {
    if (at->kind == stream::WalEntryKind::close) continue;
    if (found.size() >= kBatchesAtOnce || bytes >= kBytesAtOnce) break;
    bytes += at->place.location.length;
    found.push_back(*at);
  }
  return found;
}

/// Returns the producer table as of the end of `part`. If the table covered later records and their
/// WAL were lost, resent records would be dropped as duplicates.
stream::ProducerTable ObjectPacker::producers_after(const Part& part, const ActiveStream& stream) {
  const UploadCut::Point* point = backup_.cut_point(stream.id);
  stream::ProducerTable producers = point != nullptr ? point->producers : producers_at_tail(stream);
  if (stream.batches && !part.with_end) {
    // An undo restores absolute values, so that of a batch beyond the cut does no harm.
    const auto last = stream.batches->rend();
    for (auto batch = stream.batches->rbegin(); batch != last && batch->base >= part.upto;
         ++batch) {
      if (batch->undo) producers.undo(*batch->undo);
    }
  }
  forget_idle_producers(context_, stream.id, producers, producers.newest_ms());
  return producers;
}

ports::Task<core::Result<void>> ObjectPacker::fill(core::StreamId id,
                                                   stream::ObjectBuilder& builder,
                                                   std::vector<Part>& parts) {
  const auto loaded = co_await load_producers(context_, id);
  if (!loaded && loaded.error().code == core::Errc::not_found) {
    // The stream was deleted, for example by a delayed command of an earlier owner.
    if (context_.view()->find(id) == nullptr) context_.active.erase(id);
    if (!backup_.cut() || backup_.cut()->kept(id) == nullptr) co_return core::Result<void>{};
  } else if (!loaded) {
    co_return loaded;
  }
  const ActiveStream* stream = backup_.source(id);
  if (stream == nullptr || !stream->is_dirty()) co_return core::Result<void>{};
  const core::Epoch epoch = stream->epoch;
  const UploadCut::Point* point = backup_.cut_point(id);
  const core::Offset until =
      std::min(end_in_scope(*stream), point != nullptr ? point->end : stream->durable);
  Part part{.id = id, .upto = stream->uploaded, .with_end = false, .ended = std::nullopt};
  const core::Offset from = part.upto;
  builder.begin();
  const auto packed = co_await pack(part, until, builder);
  stream = backup_.source(id);
  point = backup_.cut_point(id);
  if (!packed || stream == nullptr || part.upto == from) builder.cancel();
  if (!packed || stream == nullptr) co_return packed;
  part.with_end = stream->ended && !stream->end_committed && part.upto == stream->durable &&
                  (point == nullptr || point->is_ended);
  if (part.upto > from) builder.end(id, epoch, producers_after(part, *stream));
  if (part.with_end) part.ended = stream->ended;
  if (part.upto > from || part.with_end) parts.push_back(part);
  co_return core::Result<void>{};
}

/// Packs the stream's records from `part.upto` on, and advances `part.upto`.
ports::Task<core::Result<void>> ObjectPacker::pack(Part& part, core::Offset until,
                                                   stream::ObjectBuilder& builder) {
  const std::uint64_t most = builder.size() + context_.options.object_bytes;
  while (part.upto < until && builder.size() < most) {
    const ActiveStream* stream = backup_.source(part.id);
    if (stream == nullptr) break;
    std::vector<CachedBatch> batches = next_batches(*stream, part.upto, until);
    if (batches.empty()) break;
    const core::Offset upto = batches.back().end;
    const std::size_t steps = batches.size();
    const stream::BatchTimes times = times_of(batches, context_.life);
    std::vector<std::uint64_t> positions;
    if (segment_end_) {
      for (const CachedBatch& batch : batches) positions.push_back(batch.place.location.position);
    } else if (segments_.tracker() && batches.back().life == context_.life) {
      segments_.tracker()->note_copied(batches.back().place.sequence);
    }
    auto contents = co_await load_batches(context_, std::move(batches));
    if (!contents) {
      core::Error error = std::move(contents).error();
      // Needed records are never trimmed, so the file is lost.
      if (error.code == core::Errc::not_found) error.code = core::Errc::corrupt;
      co_return std::unexpected<core::Error>(std::move(error));
    }
    const std::uint64_t before = builder.size();
    CO_TRY_VOID(add_batches(part.id, *contents, times, positions, builder));
    part.upto = upto;
    const std::uint64_t bytes = builder.size() - before;
    if (slice_.is_full(steps + bytes / kPackBytesPerStep)) co_await slice_.pause();
  }
  co_return core::Result<void>{};
}

core::Result<void> ObjectPacker::add_batches(core::StreamId id,
                                             const std::vector<core::Bytes>& batches,
                                             stream::BatchTimes times,
                                             const std::vector<std::uint64_t>& positions,
                                             stream::ObjectBuilder& builder) const {
  if (!segment_end_) return builder.append(id, batches, times);
  for (std::size_t i = 0; i < batches.size(); ++i) {
    TRY_VOID(builder.refer(id, batches[i].view(), positions[i]));
  }
  return {};
}

ports::Task<core::Result<void>> ObjectPacker::fill_all(std::vector<core::StreamId> chosen,
                                                       stream::ObjectBuilder& builder,
                                                       std::vector<Part>& parts) {
  CO_TRY_VOID(co_await prefetch_producers(context_, chosen));
  core::Result<void> stored;
  for (const core::StreamId id : chosen) {
    stored = co_await fill(id, builder, parts);
    if (!stored && stored.error().code == core::Errc::corrupt) {
      const std::string why = stored.error().context;
      stored = co_await check_life();
      if (stored) set_aside(id, why);
    }
    if (!stored) break;
    if (slice_.is_full(kStepsPerStream)) co_await slice_.pause();
  }
  co_return stored;
}

/// Fails if this node may be fenced. Missing WAL records are then no corruption, because the node
/// that took over has uploaded and deleted them.
ports::Task<core::Result<void>> ObjectPacker::check_life() {
  if (!context_.options.is_log_shared) co_return core::Result<void>{};
  CO_TRY_VOID(co_await context_.ports.proposer.sync());
  if (context_.view()->nodes.is_live(context_.life)) co_return core::Result<void>{};
  co_return core::fail(core::Errc::fenced,
                       "this node was fenced by the cluster while it was unresponsive");
}

/// Excludes a corrupt stream from uploads, so that it does not block the other streams.
void ObjectPacker::set_aside(core::StreamId id, const std::string& why) {
  if (backup_.cut() && backup_.cut()->kept(id) != nullptr) backup_.cut()->fail(why);
  ActiveStream* stream = context_.active.find(id);
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id);
  if (stream == nullptr || row == nullptr || stream->is_set_aside) return;
  const std::string line = "stream " + row->name + ": " + why;
  context_.active.set_aside(*stream, line);
  context_.stats.damaged_streams += 1;
  context_.damaged_streams.insert(id);
  context_.log_line(line +
                    "; the stream is now read-only, and its records that are not uploaded stay in "
                    "the write-ahead log. Restore the file from a backup and restart the node");
}

}  // namespace drivers
