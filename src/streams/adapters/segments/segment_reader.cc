#include "streams/adapters/segments/segment_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/adapters/chain/chain_object.h"

namespace adapters {

using core::Errc;

namespace {

/// Leaves room for a later version's front, so that the error can name that version.
constexpr std::uint64_t kMaxSegmentOriginBytes = 4096;

/// The highest number in the listing of a WAL's folder.
std::optional<std::uint64_t> highest_segment(const WalOwner& owner,
                                             const std::vector<ports::ObjectInfo>& listed) {
  const std::size_t prefix = chain_folder(owner).size();
  std::optional<std::uint64_t> highest;
  for (const ports::ObjectInfo& object : listed) {
    highest = std::max(highest, chain_number(std::string_view(object.name).substr(prefix)));
  }
  return highest;
}

}  // namespace

ports::Task<core::Result<bool>> SegmentReader::is_removed() {
  const auto marker = co_await store_.head(chain_folder(owner_) + "removed");
  if (marker || marker.error().code == Errc::not_found) co_return marker.has_value();
  co_return std::unexpected(marker.error());
}

ports::Task<core::Result<std::optional<std::uint64_t>>> SegmentReader::size_of(
    std::uint64_t number) {
  const auto found = co_await store_.head(chain_name(owner_, number));
  if (found) co_return std::optional(found->size);
  if (found.error().code == Errc::not_found) co_return std::optional<std::uint64_t>();
  co_return std::unexpected(found.error());
}

ports::Task<core::Result<std::optional<core::Bytes>>> SegmentReader::load(std::uint64_t number) {
  CO_TRY(const auto size, co_await size_of(number));
  if (!size) co_return std::optional<core::Bytes>();
  if (*size == 0) co_return std::optional(core::Bytes());
  const std::string name = chain_name(owner_, number);
  if (*size > max_segment_bytes_) {
    co_return core::fail(Errc::corrupt,
                         fmt::format("WAL object {} has {} bytes, but the limit is {}", name, *size,
                                     max_segment_bytes_));
  }
  CO_TRY(core::Bytes bytes, co_await store_.get_range(name, 0, *size));
  co_return std::optional(std::move(bytes));
}

ports::Task<core::Result<SegmentIndex>> SegmentReader::read_origin() {
  const std::string name = chain_origin_name(owner_);
  const auto bytes = co_await store_.get_range(name, 0, kMaxSegmentOriginBytes);
  if (!bytes && bytes.error().code == Errc::not_found) {
    CO_TRY(const auto listed, co_await store_.list(chain_folder(owner_)));
    const auto highest = highest_segment(owner_, listed);
    // The WAL may have been created since the first request.
    if (highest && std::ranges::count(listed, name, &ports::ObjectInfo::name) == 0) {
      co_return core::fail(Errc::corrupt,
                           fmt::format("WAL object {} is missing although {} exists; restore the "
                                       "missing object from a backup",
                                       name, chain_name(owner_, *highest)));
    }
  }
  CO_TRY_VOID(bytes);
  SegmentIndex index;
  CO_TRY(index.origin, check_chain_origin(owner_, bytes->view().substr(0, kChainOriginSize)));
  CO_TRY(index.front, decode_segment_front(owner_, bytes->view().substr(kChainOriginSize)));
  index.end = index.front;
  co_return index;
}

/// A record that spans segments ends the WAL if its last pieces were never written.
ports::Task<core::Result<SegmentReader::Segment>> SegmentReader::read_segment(SegmentStart start) {
  CO_TRY(auto bytes, co_await load(start.number));
  if (!bytes || bytes->empty()) co_return Segment{{}, start.number, bytes.has_value()};
  std::uint64_t next = start.number + 1;
  const std::uint64_t size = segment_record_size(chain_name(owner_, start.number), bytes->view());
  if (size > max_segment_bytes_ && bytes->size() == max_segment_bytes_) {
    std::string joined(bytes->view());
    for (; joined.size() < size && joined.size() % max_segment_bytes_ == 0; ++next) {
      CO_TRY(const auto piece, co_await load(next));
      if (!piece || piece->empty()) co_return Segment{{}, next, piece.has_value()};
      joined += piece->view();
    }
    bytes = core::Bytes(std::move(joined));
  }
  CO_TRY(auto records, parse_segment(owner_, start, *bytes));
  co_return Segment{std::move(records), next, false};
}

ports::Task<core::Error> SegmentReader::explain_missing(std::uint64_t number) {
  const std::string name = chain_name(owner_, number);
  const auto now = co_await read_origin();
  if (!now) co_return now.error();
  const auto is_gone = co_await is_removed();
  if (!is_gone) co_return is_gone.error();
  if (*is_gone || now->front.number > number) {
    co_return core::Error(Errc::not_found, fmt::format("WAL object {} was trimmed", name));
  }
  co_return core::Error(Errc::corrupt,
                        fmt::format("WAL object {} is missing; restore it from a backup", name));
}

ports::Task<core::Result<std::vector<ports::WalRecord>>> SegmentReader::read(SegmentStart start) {
  CO_TRY(Segment segment, co_await read_segment(start));
  if (!segment.records.empty()) co_return std::move(segment.records);
  core::Error error = co_await explain_missing(segment.next);
  co_return std::unexpected(std::move(error));
}

/// Extends the index from `index.end`.
ports::Task<core::Result<void>> SegmentReader::follow(SegmentIndex& index, Visitor visit) {
  for (;;) {
    const SegmentStart start = index.end;
    // This comes first, because a segment can grow until its successor exists.
    CO_TRY(const auto successor, co_await size_of(start.number + 1));
    CO_TRY(const Segment segment, co_await read_segment(start));
    index.end = {segment.next, start.sequence + segment.records.size()};
    index.is_sealed = segment.is_seal;
    if (segment.records.empty()) co_return core::Result<void>();
    index.starts.push_back(start);
    if (visit) std::ranges::for_each(segment.records, visit);
    if (!successor && segment.next == start.number + 1) co_return core::Result<void>();
  }
}

ports::Task<core::Result<SegmentIndex>> SegmentReader::walk(Visitor visit,
                                                            std::vector<SegmentStart> earlier) {
  SegmentIndex removed;
  removed.is_sealed = removed.is_removed = true;
  CO_TRY(bool is_gone, co_await is_removed());
  if (is_gone) co_return removed;
  // A listing of RADOS can miss the newest segments, so it only serves to detect missing ones.
  CO_TRY(const auto listed, co_await store_.list(chain_folder(owner_)));
  CO_TRY(SegmentIndex index, co_await read_origin());
  if (!earlier.empty() && earlier.front() == index.front) {
    index.end = earlier.back();
    index.starts.assign(earlier.begin(), earlier.end() - 1);
  }
  CO_TRY_VOID(co_await follow(index, std::move(visit)));
  // A removal empties the last segment, which then looks like the seal.
  CO_TRY(is_gone, co_await is_removed());
  if (is_gone) co_return removed;
  const bool lacks_front = index.starts.empty() && index.front != SegmentStart();
  const bool lacks_segment = lacks_front || highest_segment(owner_, listed) > index.end.number;
  if (index.is_sealed && !lacks_segment) co_return index;
  // The WAL also seems to end at a segment that its writer has just trimmed.
  core::Error error = co_await explain_missing(index.end.number);
  if (error.code == Errc::corrupt && !lacks_segment) co_return index;
  co_return std::unexpected(std::move(error));
}

}  // namespace adapters
