#include "streams/model/rewind/rewinds.h"

#include <algorithm>
#include <utility>

#include "streams/model/features.h"
#include "streams/model/state/participation.h"

namespace stream {
namespace {

void keep_earlier_marks(StreamRow& row, core::Offset new_offset) {
  std::vector<Loss> marks = loss_marks(row);
  std::erase_if(marks, [new_offset](const Loss& mark) { return mark.offset >= new_offset; });
  if (marks.size() > kMaxEarlierLosses) {
    marks[1].offset = marks[0].offset;
    marks.erase(marks.begin());
  }
  row.earlier_losses.reset();
  if (!marks.empty()) row.earlier_losses = std::move(marks);
}

}  // namespace

std::size_t count_abandoned_wals(const View& view) {
  const auto& all = view.nodes.abandoned;
  return all.size() - static_cast<std::size_t>(std::ranges::count_if(all, is_cluster_rewind));
}

void mark_loss(View& view, core::StreamId id, const Loss& loss) {
  Loss mark = loss;
  if (view.nodes.cluster.supports(feature::kRecordedLoss)) {
    // The level was raised only after all WALs of earlier releases were uploaded or abandoned.
    const core::Rare<Loss>& earlier = view.find(id)->loss;
    mark.has_exact_producers = !earlier || earlier->has_exact_producers;
    keep_earlier_marks(view.streams.mutate(id), loss.offset);
    abort_transactions_in(view, id);
  }
  view.streams.mutate(id).loss = mark;
}

std::vector<Loss> loss_marks(const StreamRow& row) {
  std::vector<Loss> marks;
  if (row.earlier_losses) marks = *row.earlier_losses;
  if (row.loss) marks.push_back(*row.loss);
  return marks;
}

std::optional<core::Offset> rewound_end(const StreamRow& row, core::Epoch epoch) {
  if (row.epoch < epoch) return std::nullopt;
  const auto first = std::ranges::lower_bound(row.epochs, epoch, {}, &EpochStart::epoch);
  if (first != row.epochs.end()) return first->start;
  if (!row.open) return row.end;
  // A WAL may still add records to the committed end.
  if (row.loss && row.loss->offset >= row.end) return row.loss->offset;
  return std::nullopt;
}

std::optional<core::Offset> first_reassigned(const View& view, const StreamRow& row,
                                             core::Epoch leader_epoch) {
  std::optional<core::Offset> first;
  for (const core::Life entry : view.nodes.abandoned) {
    if (!is_cluster_rewind(entry) || entry.epoch <= leader_epoch) continue;
    first = rewound_end(row, entry.epoch);
    break;
  }
  for (const Loss& mark : loss_marks(row)) {
    const auto reopened = std::ranges::lower_bound(row.epochs, mark.offset, {}, &EpochStart::start);
    if (reopened != row.epochs.end() && reopened->epoch <= leader_epoch) continue;
    first = std::min(first.value_or(mark.offset), mark.offset);
  }
  return first;
}

std::optional<core::Offset> last_rewound_end(const View& view, const StreamRow& row) {
  std::optional<core::Offset> end;
  for (const core::Life entry : view.nodes.abandoned) {
    if (is_cluster_rewind(entry)) end = rewound_end(row, entry.epoch);
    if (row.loss && row.loss->life == entry) end = row.loss->offset;
  }
  return end;
}

bool is_complete_since_rewind(const View& view, const StreamRow& row) {
  const std::optional<core::Offset> end = last_rewound_end(view, row);
  return end && row.start <= *end && (!row.cleaner || row.cleaner->changed_end <= *end);
}

std::uint64_t timeline_of(const View& view, const StreamRow& row) {
  // Even a recovery without loss can undo a compaction, whose revision is then assigned again.
  const bool reuses_revisions = view.archive.generation > 0 && row.cleaner;
  if (view.nodes.abandoned.empty() && !reuses_revisions) return 0;
  return view.nodes.cluster.identity.low + (view.archive.generation << 32) +
         view.nodes.abandoned.size();
}

}  // namespace stream
