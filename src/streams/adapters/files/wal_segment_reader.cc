#include "streams/adapters/files/wal_segment_reader.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/core/encoding/crc32c.h"

namespace adapters {
namespace {

using core::Errc;
using core::fail;

constexpr std::size_t kLargestWindow = 1 << 20;  // Fits into a cache while its checksums are taken.
constexpr std::size_t kScan = 256 << 10;

}  // namespace

core::Result<WalSegmentReader> WalSegmentReader::open(const std::string& path,
                                                      const WalOwner& owner, std::uint64_t number,
                                                      std::optional<std::uint64_t> salt,
                                                      bool allows_truncation) {
  File file = File::open(path, O_RDONLY);
  if (!file) return disk_failure("cannot open WAL segment", path, errno);
  struct stat status {};
  if (::fstat(file.fd(), &status) != 0) return disk_failure("cannot stat WAL segment", path, errno);
  (void)::posix_fadvise(file.fd(), 0, 0, POSIX_FADV_SEQUENTIAL);
  const auto size = static_cast<std::uint64_t>(status.st_size);
  WalSegmentReader reader(path, std::move(file), size);
  TRY(const core::Bytes bytes, reader.load(0, kWalBlock));
  const SegmentBlock block = decode_segment_block(bytes.view());
  if (block.other_version != 0) {
    return fail(Errc::invalid, fmt::format("WAL segment {} has format version {}, but this build "
                                           "reads version {}; run the release that wrote it",
                                           path, block.other_version, kSegmentVersion));
  }
  if (!block.header && (!salt || size < 2 * kWalBlock)) {
    return reader.without_header();
  }
  reader.header_ = block.header.value_or(
      SegmentHeader{ports::WalOrigin{owner.cluster, owner.life}, number, size, salt.value_or(0)});
  const bool is_short = allows_truncation && size >= kWalBlock && size < reader.header_.size;
  if (is_short) reader.size_ = reader.header_.size;
  TRY_VOID(reader.check_header(owner, number));
  if (is_short) {
    reader.size_ = size / kWalBlock * kWalBlock;
    return reader;
  }
  reader.size_ = reader.header_.size - kWalBlock;
  TRY(const core::Bytes last, reader.load_at(reader.size_, kWalBlock));
  reader.footer_ = decode_footer_block(last.view(), reader.header_);
  // Without either nothing says how long it was, so it may have lost its end.
  if (!block.header && !reader.footer_) return reader.without_header();
  if (reader.footer_) reader.size_ = std::min(reader.size_, reader.footer_->end);
  return reader;
}

std::unexpected<core::Error> WalSegmentReader::without_header() const {
  return fail(Errc::corrupt,
              fmt::format("WAL segment {}: both copies of the header (at positions 0 and {}) are "
                          "corrupt or missing; restore the file from a backup",
                          path_, kWalBlock / 2));
}

core::Result<void> WalSegmentReader::check_header(const WalOwner& owner,
                                                  std::uint64_t number) const {
  const ports::WalOrigin& origin = header_.origin;
  if (origin.cluster != owner.cluster) {
    return fail(
        Errc::corrupt,
        fmt::format("WAL segment {} is in the wrong location: it belongs to cluster {}, not to {}",
                    path_, text_of(origin.cluster), text_of(owner.cluster)));
  }
  if (origin.life != owner.life || header_.number != number) {
    return fail(
        Errc::corrupt,
        fmt::format("WAL segment {} is in the wrong location: it is segment {} of node {} epoch {}",
                    path_, header_.number, raw(origin.life.node), raw(origin.life.epoch)));
  }
  if (header_.size % kWalBlock != 0 || header_.size < 3 * kWalBlock || size_ < header_.size) {
    return fail(Errc::corrupt, fmt::format("WAL segment {} is truncated: it was created with {} "
                                           "bytes and now has {}; restore the file from a backup",
                                           path_, header_.size, size_));
  }
  return {};
}

core::Result<core::Bytes> WalSegmentReader::load(std::uint64_t position,
                                                 std::uint64_t length) const {
  if (position >= size_) return core::Bytes();
  return load_at(position, std::min(length, size_ - position));
}

core::Result<core::Bytes> WalSegmentReader::load_at(std::uint64_t position,
                                                    std::uint64_t length) const {
  const auto wanted = static_cast<std::size_t>(length);
  const std::shared_ptr<char[]> block(new char[wanted]);
  std::size_t got = 0;
  if (const int error = read_at(file_.fd(), block.get(), wanted, position, got); error != 0) {
    return fail(Errc::corrupt, fmt::format("cannot read WAL segment {} at {}: {}", path_,
                                           position + got, std::strerror(error)));
  }
  if (got < wanted) return cut_short(position + got);
  return core::Bytes(block, std::string_view(block.get(), got));
}

/// It had its size when it was opened. What is not there must not be taken for zeros, nor for an
/// end.
std::unexpected<core::Error> WalSegmentReader::cut_short(std::uint64_t at) const {
  return fail(Errc::corrupt, fmt::format("WAL segment {} is truncated: it was created with {} "
                                         "bytes and now ends at {}; restore the file from a backup",
                                         path_, header_.size, at));
}

/// Reads on from `position`, at least `needed` bytes if there are so many.
core::Result<void> WalSegmentReader::move_window(std::uint64_t position, std::uint64_t needed) {
  window_ = core::Bytes();
  window_at_ = position;
  if (position >= size_) return {};
  const auto wanted = static_cast<std::size_t>(
      std::min(std::max<std::uint64_t>(needed, window_bytes_), size_ - position));
  window_bytes_ = std::min(window_bytes_ * 4, kLargestWindow);
  char* to = buffer_.make(wanted);
  std::size_t got = 0;
  if (const int error = read_at(file_.fd(), to, wanted, position, got); error != 0) {
    return fail(Errc::corrupt, fmt::format("cannot read WAL segment {} at {}: {}", path_,
                                           position + got, std::strerror(error)));
  }
  if (got < wanted) return cut_short(position + got);
  window_ = buffer_.share(got);
  return {};
}

/// The first record that starts at or after `from`, by either of its headers.
core::Result<std::optional<RecordHeader>> WalSegmentReader::find_record(std::uint64_t from) const {
  for (std::uint64_t at = from; at < size_;) {
    // What was only reserved is zeros; a file system that knows of it need not be asked for them.
    const off_t data = ::lseek(file_.fd(), static_cast<off_t>(at), SEEK_DATA);
    if (data < 0 && errno == ENXIO) break;
    at = std::max(at, data < 0 ? at : static_cast<std::uint64_t>(data) / kWalBlock * kWalBlock);
    TRY(const core::Bytes chunk, load(at, kScan));
    if (chunk.size() < kWalBlock) break;
    for (std::size_t i = 0; i + kWalBlock <= chunk.size(); i += kWalBlock) {
      const std::string_view block = chunk.view().substr(i, kWalBlock);
      if (is_zero(block)) continue;
      const auto first = decode_record_header(block, header_, HeaderCopy::first);
      if (first && first->position == at + i) return first;
      const auto last =
          decode_record_header(block.substr(kWalBlock - kRecordHeader), header_, HeaderCopy::last);
      if (!last || last->position < from) continue;
      if (last->position + record_size(last->length) == at + i + kWalBlock) return last;
    }
    at += chunk.size() / kWalBlock * kWalBlock;
  }
  return std::optional<RecordHeader>();
}

core::Result<std::optional<std::uint64_t>> WalSegmentReader::first_sequence() {
  TRY(const auto header, header_at(kWalBlock));
  if (header) return std::optional(header->sequence);
  TRY(const auto hit, find_record(kWalBlock));
  if (!hit) return std::optional<std::uint64_t>();
  // One that is gone before it is still the first; see step_over_damage.
  const bool is_second = hit->position != kWalBlock && hit->sequence > 0;
  return std::optional(hit->sequence - (is_second ? 1 : 0));
}

core::Result<std::optional<RecordHeader>> WalSegmentReader::header_at(std::uint64_t position) {
  const std::uint64_t window_end = window_at_ + window_.size();
  if (position < window_at_ || position + kRecordHeader > window_end) {
    TRY_VOID(move_window(position, kRecordHeader));
  }
  const std::string_view bytes = window_.view().substr(position - window_at_);
  const auto header = decode_record_header(bytes, header_, HeaderCopy::first);
  if (!header || header->position != position) return std::optional<RecordHeader>();
  return header;
}

core::Result<WalSegmentReader::Stop> WalSegmentReader::read(std::size_t max_bytes, bool is_followed,
                                                            std::vector<ports::WalRecord>& found) {
  const std::size_t had = found.size();
  for (std::size_t bytes = 0;;) {
    TRY(const auto header, header_at(position_));
    if (header && found.size() > had && bytes + header->length > max_bytes) return Stop::more;
    std::optional<Stop> stop;
    if (header && (!expected_ || header->sequence == *expected_)) {
      TRY(stop, take(*header, is_followed, found));
    } else {
      TRY(stop, step_over_damage(is_followed, found));
    }
    if (stop) return *stop;
    bytes += found.back().payload.size();
  }
}

/// The record at `position_`, whose header (at one end or the other) is sound.
core::Result<std::optional<WalSegmentReader::Stop>> WalSegmentReader::take(
    const RecordHeader& header, bool is_followed, std::vector<ports::WalRecord>& found) {
  const std::uint64_t payload_at = position_ + kRecordHeader;
  if (payload_at + header.length > window_at_ + window_.size()) {
    TRY_VOID(move_window(position_, kRecordHeader + header.length));
  }
  ports::WalRecord record;
  record.sequence = header.sequence;
  record.location = ports::WalLocation{header_.number, payload_at, header.length};
  record.payload = window_.slice(payload_at - window_at_, header.length);
  if (record.payload.size() < header.length ||
      core::crc32c(record.payload.view()) != header.payload_crc) {
    if (!is_followed) {
      TRY(const auto later, find_record(position_ + record_size(header.length)));
      TRY(const bool torn, is_torn(header));
      if (!later && torn) return std::optional(Stop::torn);
    }
    record.damage = fmt::format(
        "WAL segment {}: record {} ({} bytes at position {}) does not match its checksum", path_,
        header.sequence, header.length, payload_at);
  }
  found.push_back(std::move(record));
  expected_ = header.sequence + 1;
  position_ += record_size(header.length);
  return std::optional<Stop>();
}

/// Whether a crash in the middle of writing can have left this. The space was zeros and is written
/// whole sectors at a time, so a sector that was never written is one more of zeros than the record
/// had. Otherwise it was complete once, so it may have been acknowledged, and something changed it
/// since.
core::Result<bool> WalSegmentReader::is_torn(const RecordHeader& header) const {
  const std::uint64_t whole = record_size(header.length);
  const std::uint64_t end = header.position + whole;
  if (end > size_) return true;  // No record was ever begun that does not fit.
  TRY(const core::Bytes last, load(end - kSector, kSector));
  if (is_zero(last.view())) return true;
  const auto complete =
      decode_record_header(last.view().substr(kSector - kRecordHeader), header_, HeaderCopy::last);
  if (!complete || !complete->zero_sectors) return false;
  std::uint32_t zero_sectors = 0;
  for (std::uint64_t at = header.position; at < end; at += kScan) {
    TRY(const core::Bytes there, load(at, std::min<std::uint64_t>(kScan, end - at)));
    zero_sectors += count_zero_sectors(there.view());
  }
  return zero_sectors > *complete->zero_sectors;
}

/// There is no header at `position_`, or not the expected one.
core::Result<std::optional<WalSegmentReader::Stop>> WalSegmentReader::step_over_damage(
    bool is_followed, std::vector<ports::WalRecord>& found) {
  TRY(const auto hit, find_record(position_));
  if (!hit) {
    TRY(const core::Bytes there, load(position_, kWalBlock));
    if (is_zero(there.view())) return std::optional(Stop::end);
    // The header is in the first sector: zeros there were never written over.
    const bool was_begun = is_zero(there.view().substr(0, kSector));
    return std::optional(!is_followed && was_begun ? Stop::torn : Stop::lost);
  }
  const RecordHeader& next = *hit;
  if (next.position == position_ && (!expected_ || next.sequence == *expected_)) {
    return take(next, is_followed, found);
  }
  const std::uint64_t sequence = expected_.value_or(next.sequence == 0 ? 0 : next.sequence - 1);
  if (next.sequence != sequence + 1 || next.position == position_) {
    return fail(
        Errc::corrupt,
        fmt::format("WAL segment {}: expected record {} at position {}, but the next readable "
                    "record is {} at position {}; the records in between are missing",
                    path_, sequence, position_, next.sequence, next.position));
  }
  TRY(core::Bytes there,
      load(position_ + kRecordHeader, next.position - position_ - 2 * kRecordHeader));
  found.push_back(damaged(sequence, position_, std::move(there),
                          "both copies of the record header are corrupt"));
  expected_ = sequence + 1;
  position_ = next.position;
  return std::optional<Stop>();
}

core::Result<ports::WalRecord> WalSegmentReader::lost_record(std::uint64_t sequence) {
  TRY(core::Bytes there, load(position_ + kRecordHeader, size_ - position_));
  return damaged(sequence, position_, std::move(there), "the record headers are corrupt");
}

ports::WalRecord WalSegmentReader::damaged(std::uint64_t sequence, std::uint64_t position,
                                           core::Bytes there, std::string why) const {
  ports::WalRecord record;
  record.sequence = sequence;
  record.location = ports::WalLocation{header_.number, position + kRecordHeader, there.size()};
  record.payload = std::move(there);
  record.damage =
      fmt::format("WAL segment {}: record {} at position {}: {}", path_, sequence, position, why);
  return record;
}

}  // namespace adapters
