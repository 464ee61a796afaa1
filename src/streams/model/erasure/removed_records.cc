#include "streams/model/erasure/removed_records.h"

#include <algorithm>
#include <utility>

#include "streams/model/cleaner/batch_writer.h"
#include "streams/model/state/retention.h"

namespace stream {
namespace {

/// Writes the batch without its records in `ranges`, and returns whether it had any.
core::Result<bool> write_remaining(BatchWriter& out, const BatchHeader& header,
                                   std::string_view batch, const RemovedRanges& ranges) {
  const auto covers = [&header](const OffsetRange& range) {
    return range.base <= header.base && header.end <= range.end;
  };
  if (header.records == 0 || std::ranges::any_of(ranges, covers)) {
    out.write_gap(header);
    return header.records > 0;
  }
  if (!overlaps(ranges, header.base, header.end)) {
    out.write(batch);
    return false;
  }
  const auto keeps = [&ranges](const Record& record) {
    return !overlaps(ranges, record.offset, record.offset + 1);
  };
  TRY(const std::uint32_t kept, out.write_filtered(header, batch, keeps));
  return kept < header.records;
}

/// The end of the stream's records that a fork reads. A deleted fork reads only for its own forks.
core::Offset inherited_end_of(const View& view, core::StreamId id) {
  core::Offset end = 0;
  std::vector<std::pair<core::StreamId, core::Offset>> parents{{id, kNobody}};
  while (!parents.empty()) {
    const auto [parent, limit] = parents.back();
    parents.pop_back();
    for (auto at = view.inheritances.from(Inheritance{.parent = parent});
         at != std::default_sentinel && (*at).key.parent == parent; ++at) {
      const StreamRow& fork = *view.find((*at).key.fork);
      const core::Offset until = std::min(limit, fork.fork->offset);
      if (fork.deleted) {
        parents.emplace_back((*at).key.fork, until);
      } else {
        end = std::max(end, until);
      }
    }
  }
  return end;
}

}  // namespace

RemovedRanges removed_ranges(const View& view, core::StreamId id) {
  const StreamRow* row = view.find(id);
  if (row == nullptr) return {{0, kNobody}};
  const core::Offset readable_from = row->deleted ? kNobody : row->start;
  RemovedRanges ranges;
  if (row->kept > 0) ranges.push_back({0, row->kept});
  if (row->kept >= readable_from) return ranges;
  const core::Offset inherited_end = std::max(row->kept, inherited_end_of(view, id));
  if (inherited_end < readable_from) ranges.push_back({inherited_end, readable_from});
  return ranges;
}

RemovedRanges ranges_to_erase(const View& view, core::StreamId id) {
  return view.erasure.is_running() ? removed_ranges(view, id) : RemovedRanges();
}

bool overlaps(const RemovedRanges& ranges, core::Offset base, core::Offset end) {
  return std::ranges::any_of(
      ranges, [=](const OffsetRange& range) { return range.base < end && base < range.end; });
}

core::Result<core::Bytes> erase_records(const core::Bytes& batches, const RemovedRanges& ranges) {
  if (ranges.empty()) return batches;
  BatchWriter out;
  bool has_erased = false;
  for (std::string_view rest = batches.view(); !rest.empty();) {
    TRY(const BatchHeader header, peek_batch(rest));
    TRY(const bool had_some, write_remaining(out, header, rest.substr(0, header.size), ranges));
    has_erased = has_erased || had_some;
    rest.remove_prefix(header.size);
  }
  out.end_gap();
  return has_erased ? out.take() : batches;
}

}  // namespace stream
