#include "streams/engine/upload/upload_round.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/core/check.h"
#include "streams/engine/lifecycle/producer_load.h"
#include "streams/engine/storage/object_writer.h"

namespace drivers {
namespace {

// A stream's epoch rarely changes during a commit, and each attempt uses the newest view.
constexpr int kCommitTries = 5;

}  // namespace

ports::Task<core::Result<void>> UploadRound::run(bool spares_segments) {
  spares_segments = spares_segments && !backup_.cut();
  if (spares_segments) packer_.spare_segments();
  const core::Index backup = backup_.cut() ? backup_.cut()->backup() : core::Index{};
  ObjectPacker::Choice choice = co_await packer_.choose();
  std::vector<core::StreamId> chosen = std::move(choice.streams);
  has_rest_ = choice.has_rest;
  // A cut that began during the choice was not compared with all streams.
  const UploadCut* cut = backup_.cut();
  const bool is_cut_done =
      cut && (!cut->failure().empty() || (chosen.empty() && cut->backup() == backup));
  if (is_cut_done) co_return co_await backup_.report_cut();
  learn_commits(chosen);
  std::erase_if(chosen, [this](core::StreamId id) { return !backup_.needs_upload(id); });
  if (!chosen.empty()) co_return co_await upload(std::move(chosen));
  if (!spares_segments || !segments_.may_link()) co_return core::Result<void>{};
  std::optional<stream::TrackedSegment> segment = segments_.tracker()->take_finished();
  if (!segment) co_return core::Result<void>{};
  co_return co_await upload_segment(std::move(*segment));
}

/// Catches up with commits whose responses were lost. The command log would reject every further
/// commit of those records.
void UploadRound::learn_commits(const std::vector<core::StreamId>& streams) {
  const stream::ViewPtr view = context_.view();
  for (const core::StreamId id : streams) {
    ActiveStream* stream = context_.active.find(id);
    const stream::StreamRow* row = view->find(id);
    if (stream == nullptr || row == nullptr) continue;
    const core::Offset upto = std::min(row->end, stream->durable);
    const bool is_news = upto > stream->uploaded || (row->ended && !stream->end_committed);
    if (is_news) context_.active.mark_uploaded(*stream, upto, row->ended.has_value());
  }
}

ports::Task<core::Result<void>> UploadRound::upload(std::vector<core::StreamId> chosen) {
  ObjectWriter writer(context_);
  std::optional<PhaseHold> uploading(std::in_place, context_.options.phases, Phase::upload);
  CO_TRY(object_, co_await writer.reserve());
  stream::ObjectBuilder builder(writer.object(object_));
  core::Result<void> stored = co_await packer_.fill_all(std::move(chosen), builder, parts_);
  const bool has_data = !builder.empty();
  if (stored && has_data) {
    built_ = builder.finish();
    stored = co_await writer.store(object_, built_);
  }
  if (!stored || !has_data) {
    co_await writer.abandon(object_);
    object_ = core::ObjectId{0};
  }
  if (!stored || parts_.empty()) co_return stored;
  uploading.reset();
  co_return co_await complete();
}

ports::Task<core::Result<void>> UploadRound::upload_segment(stream::TrackedSegment segment) {
  if (!segments_.is_next_for_all(segment)) co_return core::Result<void>{};
  std::optional<PhaseHold> uploading(std::in_place, context_.options.phases, Phase::upload);
  CO_TRY(const std::uint64_t bytes,
         co_await context_.options.segments->size(context_.life, segment.file));
  packer_.refer_to_segment(segment.end_sequence);
  is_linked_ = true;
  ObjectWriter writer(context_);
  CO_TRY(object_, co_await writer.reserve());
  const core::Result<bool> linked = co_await link_segment(segment, bytes);
  if (!linked || !*linked) co_await writer.abandon(object_);
  if (!linked) co_return std::unexpected<core::Error>(linked.error());
  if (!*linked) co_return core::Result<void>{};
  uploading.reset();
  co_return co_await complete();
}

/// Returns false if the segment's records must be copied instead.
ports::Task<core::Result<bool>> UploadRound::link_segment(const stream::TrackedSegment& segment,
                                                          std::uint64_t segment_bytes) {
  const stream::DataObject object = ObjectWriter(context_).object(object_);
  stream::ObjectBuilder builder(object, segment_bytes);
  std::vector<core::StreamId> streams(segment.streams.begin(), segment.streams.end());
  CO_TRY_VOID(co_await packer_.fill_all(std::move(streams), builder, parts_));
  // The index must list every batch in the file, or erasing its records would miss this copy.
  if (builder.size() != segment.bytes) co_return false;
  built_ = builder.finish();
  const std::string name = name_of(object);
  const core::Result<void> linked =
      co_await context_.options.segments->link(context_.life, segment.file, name, built_.parts);
  if (linked) co_return true;
  if (linked.error().code != core::Errc::invalid) {
    co_return std::unexpected<core::Error>(linked.error());
  }
  context_.log_line(
      "WAL segments cannot become data objects, so large appends are written twice: " +
      linked.error().context);
  segments_.disable();
  co_return false;
}

/// Commits the stored object, and releases its records in memory and in the WAL.
ports::Task<core::Result<void>> UploadRound::complete() {
  CO_TRY(const bool is_committed, co_await commit());
  ObjectWriter(context_).done(object_);
  has_rest_ = has_rest_ || !is_committed;
  if (!is_committed) co_return core::Result<void>{};
  co_await mark();
  if (built_.size > 0) {
    context_.stats.uploads += 1;
    context_.stats.upload_bytes += built_.size;
    if (is_linked_) context_.stats.linked_bytes += built_.size;
  }
  if (context_.ports.timers.now() >= trimmer_.due_at()) co_await trimmer_.trim();
  co_return core::Result<void>{};
}

stream::CommitObject UploadRound::commit_command() const {
  stream::CommitObject command;
  command.life = context_.life;
  if (context_.is_takeover()) command.of = context_.of;
  command.object = object_;
  command.bytes = built_.size;
  const stream::ViewPtr view = context_.view();
  auto extent = built_.extents.begin();
  for (const ObjectPacker::Part& part : parts_) {
    stream::StreamCommit commit;
    commit.stream = part.id;
    if (extent != built_.extents.end() && extent->first == part.id) {
      commit.extent = (extent++)->second;
    }
    const stream::StreamRow* row = view->find(part.id);
    if (row != nullptr) commit.epoch = row->epoch;
    if (part.with_end) commit.ended = part.ended;
    command.streams.push_back(std::move(commit));
  }
  CHECK(extent == built_.extents.end());  // Every stored extent is committed.
  return command;
}

/// Returns false if the object has no row any more: it was abandoned, or an earlier attempt
/// committed it and its records have since been deleted or merged. The next round uploads any
/// records that are still missing.
ports::Task<core::Result<bool>> UploadRound::commit() {
  const PhaseHold committing(context_.options.phases, Phase::commit);
  for (int attempt = 1;; ++attempt) {
    const stream::Command command = commit_command();
    CO_TRY(const cmdlog::Outcome outcome,
           co_await context_.ports.proposer.propose_until_known(command));
    if (outcome.holds()) co_return true;
    if (outcome.verdict == cmdlog::Verdict::not_found) co_return false;
    if (outcome.verdict == cmdlog::Verdict::changed_since && attempt < kCommitTries) continue;
    ObjectWriter writer(context_);
    co_await writer.abandon(object_);
    const bool is_over = outcome.verdict == cmdlog::Verdict::not_live;
    const core::Error error{
        is_over ? core::Errc::fenced : core::Errc::unavailable,  // It is uploaded again.
        std::string("could not commit an uploaded data object: ") +
            stream::rejection_text(outcome.verdict)};
    if (error.code == core::Errc::fenced) context_.on_fatal(error);
    co_return std::unexpected<core::Error>(error);
  }
}

/// Marks the committed records as uploaded. The commit skipped streams that have another owner.
ports::Task<void> UploadRound::mark() {
  for (const ObjectPacker::Part& part : parts_) {
    for (;;) {
      ActiveStream* stream = context_.active.find(part.id);
      const stream::ViewPtr view = context_.view();
      const stream::StreamRow* row = view->find(part.id);
      const bool is_mine = row == nullptr || context_.owns(*row);
      if (stream == nullptr || !is_mine || stream->uploaded > part.upto) break;
      const core::Offset upto =
          ActiveStreams::next_clean(*stream, part.upto, ObjectPacker::kBatchesAtOnce);
      const bool is_all = upto == part.upto;
      stream->passed_over = 0;
      context_.active.mark_uploaded(*stream, upto, is_all && part.with_end);
      if (is_all) forget_producers(*stream);
      if (slice_.is_full(is_all ? ObjectPacker::kStepsPerStream : ObjectPacker::kBatchesAtOnce))
        co_await slice_.pause();
      if (is_all) break;
    }
    if (backup_.cut()) backup_.cut()->mark_kept(part.id, part.upto, part.with_end);
  }
}

/// Drops the expired producers, as the stored table does. Their age counts from the durable
/// records.
void UploadRound::forget_producers(ActiveStream& stream) {
  const core::WallMs newest =
      stream.undo ? stream.undo->front().producers.newest_ms : stream.producers.newest_ms();
  forget_idle_producers(context_, stream.id, stream.producers, newest);
}

}  // namespace drivers
