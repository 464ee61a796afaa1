#include "streams/adapters/segments/segment_wal.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/adapters/chain/chain_object.h"

namespace adapters {

using core::Errc;

namespace {

/// Splits the parts into pieces of `size` bytes. The last piece may be shorter.
std::vector<std::vector<core::Bytes>> split_into_pieces(const std::vector<core::Bytes>& parts,
                                                        std::uint64_t size) {
  std::vector<std::vector<core::Bytes>> pieces;
  std::uint64_t room = 0;
  for (const core::Bytes& part : parts) {
    for (std::uint64_t at = 0; at < part.size();) {
      if (room == 0) {
        pieces.emplace_back();
        room = size;
      }
      const std::uint64_t taken = pieces.back().emplace_back(part.slice(at, room)).size();
      at += taken;
      room -= taken;
    }
  }
  return pieces;
}

}  // namespace

ports::Task<core::Result<ports::WalRecord>> SegmentWal::append(std::vector<core::Bytes> parts) {
  if (fenced_) co_return std::unexpected<core::Error>(*fenced_);
  if (std::exchange(is_appending_, true)) {
    co_return core::fail(Errc::fenced,
                         "the WAL accepts no more writes because an append to it was cancelled");
  }
  const std::uint64_t length = core::total_size(parts);
  const std::uint64_t size = kSegmentRecordHeader + length;
  const bool is_ended = std::exchange(is_segment_ended_, false);
  if (position_ > 0 && (is_ended || position_ + size > options_.segment_bytes)) {
    segment_ += 1;
    position_ = 0;
  }
  const core::Bytes header(encode_segment_record(chain_name(owner_, segment_), sequence_, parts));
  parts.insert(parts.begin(), header);
  const core::Result<void> written = co_await write_record(std::move(parts));
  is_appending_ = false;
  CO_TRY_VOID(written);

  ports::WalRecord record;
  record.sequence = sequence_++;
  record.location = {segment_, position_ + kSegmentRecordHeader, length};
  if (position_ == 0) needed_.push_back({segment_, record.sequence});
  position_ += size;
  // After a record that spans segments, this position starts a new segment.
  segment_ += (position_ - 1) / options_.max_segment_bytes;
  co_return record;
}

ports::Task<core::Result<void>> SegmentWal::write_record(std::vector<core::Bytes> parts) {
  auto pieces = split_into_pieces(parts, options_.max_segment_bytes);
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    ports::SegmentWrite write{chain_name(owner_, segment_ + i), ++version_, position_,
                              std::move(pieces[i])};
    CO_TRY_VOID(co_await write_until_known(std::move(write), i > 0));
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> SegmentWal::write_until_known(ports::SegmentWrite write,
                                                              bool has_begun) {
  core::Backoff backoff(options_.backoff, timers_.now());
  for (;;) {
    const core::Result<void> written = co_await store_.write(write);
    if (written) co_return written;
    const Errc code = written.error().code;
    if (code == Errc::conflict) {
      fenced_.emplace(Errc::fenced, fmt::format("WAL object {} is sealed or deleted: another node "
                                                "has taken over this WAL",
                                                write.name));
      co_return std::unexpected<core::Error>(*fenced_);
    }
    has_begun = has_begun || code == Errc::unknown;
    const bool may_pass = code == Errc::unavailable && !backoff.has_given_up(timers_.now());
    if (!has_begun && !may_pass) co_return written;
    co_await timers_.sleep_until(timers_.now() + backoff.next(random_));
  }
}

ports::Task<core::Result<void>> SegmentWal::trim(std::uint64_t first_needed) {
  while (needed_.size() > 1 && needed_[1].sequence <= first_needed) needed_.pop_front();
  if (needed_.empty()) co_return core::Result<void>();
  const SegmentStart front = needed_.front();
  if (front.number > stored_front_) {
    // A takeover seals the origin first, so nothing that it is going to read is deleted.
    ports::SegmentWrite write{chain_origin_name(owner_), ++version_, kChainOriginSize, {}};
    write.parts.emplace_back(encode_segment_front(front));
    const core::Result<void> moved = co_await store_.write(std::move(write));
    if (!moved && front.number > stored_front_) co_return moved;
    stored_front_ = std::max(stored_front_, front.number);
  }
  std::vector<std::string> names;
  for (std::uint64_t number = first_undeleted_; number < front.number; ++number) {
    names.push_back(chain_name(owner_, number));
  }
  if (!names.empty()) CO_TRY_VOID(co_await store_.remove_all(std::move(names)));
  first_undeleted_ = std::max(first_undeleted_, front.number);
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> SegmentWal::end_segment() {
  is_segment_ended_ = true;
  co_return core::Result<void>();
}

}  // namespace adapters
