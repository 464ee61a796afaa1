#include "streams/engine/cleaner/run_committer.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "base/core/check.h"
#include "streams/engine/lifecycle/producer_load.h"
#include "streams/engine/storage/object_writer.h"
#include "streams/model/erasure/removed_records.h"

namespace drivers {
namespace {

// A merge has to commit during each upload of the run to defeat all of these attempts.
constexpr int kCommitAttempts = 8;

}  // namespace

ports::Task<core::Result<void>> RunCommitter::commit(stream::FilteredRun run) {
  if (run.removed_records == 0) co_return core::Result<void>{};
  CHECK(run.changed_end > floor_);  // Forks inherit the records below the floor.
  for (int attempt = 0; attempt < kCommitAttempts; ++attempt) {
    const Extents extents = extents_of(run);
    if (extents.empty()) break;
    const core::Result<bool> replaced = co_await replace(extents, run);
    if (replaced && *replaced) co_return core::Result<void>{};
    const bool were_merged = extents_of(run) != extents;
    if (!replaced && !were_merged) co_return std::unexpected<core::Error>(replaced.error());
    if (!were_merged) break;
  }
  co_return core::fail(core::Errc::conflict, "the stream changed during the pass");
}

/// Returns nothing if a part of the run was trimmed.
RunCommitter::Extents RunCommitter::extents_of(const stream::FilteredRun& run) const {
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id_);
  Extents extents;
  if (row == nullptr) return extents;
  std::copy_if(row->extents.begin(), row->extents.end(), std::back_inserter(extents),
               [&run](const auto& one) { return one.end > run.base && one.base < run.end; });
  if (!extents.empty() && extents.front().base > run.base) extents.clear();
  return extents;
}

/// Returns whether the command log accepted the replacement.
ports::Task<core::Result<bool>> RunCommitter::replace(Extents extents,
                                                      const stream::FilteredRun& run) {
  const PhaseHold compacting(context_.options.phases, Phase::compaction);
  ObjectWriter writer(context_);
  CO_TRY(const core::ObjectId object, co_await writer.reserve());
  auto built = co_await build(writer.object(object), extents, run);
  if (built) {
    const core::Result<void> stored = co_await writer.store(object, *built);
    if (!stored) built = std::unexpected<core::Error>(stored.error());
  }
  if (!built) {
    co_await writer.abandon(object);
    co_return std::unexpected<core::Error>(built.error());
  }
  CHECK(built->extents.size() == 1 && built->extents.front().first == id_);
  const stream::Extent to = built->extents.front().second;
  std::uint64_t bytes_before = 0;
  for (const stream::Extent& extent : extents) bytes_before += extent.bytes;
  const stream::Command command =
      stream::CleanExtents{.life = context_.life,
                           .object = object,
                           .bytes = built->size,
                           .rewrite = {.stream = id_, .from = std::move(extents), .to = to},
                           .revision = revision_,
                           .floor = floor_,
                           .end = run.changed_end};
  CO_TRY(const cmdlog::Outcome outcome,
         co_await context_.ports.proposer.propose_until_known(command));
  if (!outcome.holds()) {
    co_await writer.abandon(object);
    co_return false;
  }
  writer.done(object);
  revision_ += 1;
  context_.cleaner_stats.removed_records += run.removed_records;
  context_.cleaner_stats.reclaimed_bytes += bytes_before - std::min(bytes_before, to.bytes);
  co_return true;
}

ports::Task<core::Result<void>> RunCommitter::copy(core::Offset from, core::Offset until,
                                                   std::vector<core::Bytes>& batches) {
  const auto copied = std::make_shared<std::vector<core::Bytes>>();
  const CleanerIo::BatchUse keep = [copied](const core::Bytes& some, core::Offset) {
    copied->push_back(some);
    return core::Result<void>{};
  };
  while (from < until) {
    CO_TRY(from, co_await io_.process(from, until, keep));
  }
  batches.insert(batches.end(), copied->begin(), copied->end());
  co_return core::Result<void>{};
}

ports::Task<core::Result<stream::BuiltObject>> RunCommitter::build(stream::DataObject object,
                                                                   Extents extents,
                                                                   const stream::FilteredRun& run) {
  std::vector<core::Bytes> batches;
  CO_TRY_VOID(co_await copy(extents.front().base, run.base, batches));
  batches.insert(batches.end(), run.batches.begin(), run.batches.end());
  CO_TRY_VOID(co_await copy(run.end, extents.back().end, batches));
  // The producers' sequence state is in the index, so it does not depend on any surviving record.
  CO_TRY(const stream::ProducerTable producers, co_await stored_producers(context_, id_, extents));
  CO_TRY(const auto index, co_await context_.blocks.index(extents.back().object));
  const core::Epoch epoch = index->find(id_)->epoch;  // stored_producers found this entry.

  const auto builder = std::make_shared<stream::ObjectBuilder>(object);
  builder->begin();
  ports::Worker::Work work =
      [builder, id = id_, batches = std::move(batches),
       removed = stream::ranges_to_erase(*context_.view(), id_)]() -> core::Result<void> {
    for (const core::Bytes& some : batches) {
      TRY(const core::Bytes remaining, stream::erase_records(some, removed));
      TRY_VOID(builder->append(id, {remaining}));
    }
    return {};
  };
  CO_TRY_VOID(co_await io_.compute(std::move(work)));
  builder->end(id_, epoch, producers);
  CO_TRY_VOID(co_await io_.pace(builder->size()));
  co_return builder->finish();
}

}  // namespace drivers
