#include "streams/adapters/files/wal_segment_writer.h"

#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "base/core/check.h"
#include "base/core/encoding/crc32c.h"

namespace adapters {
namespace {

// A write into space that was only reserved makes the file system change its own tables, and the
// sync waits for its journal: twice the time of overwriting. So blocks are overwritten with zeros
// ahead of the records, in steps that an append can wait for.
constexpr std::uint64_t kPrepareStep = 512 << 10;
// Beside records of this size the zeros cost more than they save: each byte would be written twice,
// and every few records would wait for a step.
constexpr std::uint64_t kLargeRecord = kPrepareStep / 16;

bool is_lack_of_space(int error) {
  return error == ENOSPC || error == EDQUOT;
}

}  // namespace

AlignedBuffer::AlignedBuffer(std::size_t size)
    : bytes_(static_cast<char*>(std::aligned_alloc(kWalBlock, size))), size_(size) {
  CHECK(size % kWalBlock == 0 && bytes_ != nullptr);
}

void AlignedBuffer::Free::operator()(char* bytes) const {
  std::free(bytes);
}

core::Result<std::unique_ptr<WalSegmentWriter>> WalSegmentWriter::create(
    const std::string& directory, const SegmentHeader& header) {
  const std::string name = directory + "/" + segment_name(header.number);
  const std::string making = name + std::string(kMaking);
  const Directory folder(directory);
  if (!folder) return disk_failure("cannot open", directory, errno);
  std::unique_ptr<WalSegmentWriter> segment(new WalSegmentWriter(making, header));
  int error = segment->open_and_reserve();
  if (error == 0) {
    AlignedBuffer buffer(kPrepareStep);
    std::memset(buffer.data(), 0, buffer.size());
    encode_segment_block(header).copy(buffer.data(), kWalBlock);
    const std::uint64_t first = std::min<std::uint64_t>(buffer.size(), segment->end_);
    error = segment->write_blocks(buffer.data(), first, 0, false);
    segment->overwritten_ = first;
  }
  // Until it has its name it is nobody's: whatever goes wrong costs nothing.
  if (error == 0 && ::fdatasync(segment->file_.fd()) != 0) error = errno;
  if (error == 0 && ::rename(making.c_str(), name.c_str()) != 0) error = errno;
  if (error != 0) {
    if (segment->file_) ::unlink(making.c_str());
    return disk_failure("cannot create WAL segment", name, error);
  }
  folder.sync_or_die();
  segment->path_ = name;
  return segment;
}

int WalSegmentWriter::open_and_reserve() {
  const int flags = O_RDWR | O_CREAT | O_TRUNC;  // What a failed try left is nobody's.
  file_ = File::open(path_, flags | O_DIRECT);
  can_bypass_cache_ = file_ || errno != EINVAL;
  if (!can_bypass_cache_) file_ = File::open(path_, flags);
  if (!file_) return errno;
  const auto size = static_cast<off_t>(header_.size);
  if (::fallocate(file_.fd(), 0, 0, size) == 0) return 0;
  if (errno != EOPNOTSUPP) return errno;
  return ::ftruncate(file_.fd(), size) == 0 ? 0 : errno;
}

void WalSegmentWriter::use_page_cache(bool is_wanted) {
  if (!can_bypass_cache_ || is_wanted == is_cached_) return;
  if (::fcntl(file_.fd(), F_SETFL, is_wanted ? 0 : O_DIRECT) == 0) is_cached_ = is_wanted;
}

/// After a failed sync, the page cache has a record that the disk lacks. The next start must not
/// read it from there.
void WalSegmentWriter::die(const char* what, int error) const {
  (void)::posix_fadvise(file_.fd(), 0, 0, POSIX_FADV_DONTNEED);
  die_of_disk(what, path_, error);
}

int WalSegmentWriter::write_blocks(const char* from, std::size_t length, std::uint64_t position,
                                   bool sync) {
  while (length > 0) {
    const iovec block{const_cast<char*>(from), length};
    const bool with_sync = sync && can_sync_each_write_;
    const ssize_t wrote =
        ::pwritev2(file_.fd(), &block, 1, static_cast<off_t>(position), with_sync ? RWF_DSYNC : 0);
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote < 0 && with_sync && (errno == EOPNOTSUPP || errno == ENOSYS)) {
      can_sync_each_write_ = false;
      continue;
    }
    if (wrote < 0) return errno;
    from += wrote;
    length -= static_cast<std::size_t>(wrote);
    position += static_cast<std::uint64_t>(wrote);
  }
  if (sync && !can_sync_each_write_ && ::fdatasync(file_.fd()) != 0) die("cannot sync", errno);
  return 0;
}

int WalSegmentWriter::write_record(RecordHeader record, const std::vector<core::Bytes>& parts,
                                   AlignedBuffer& buffer) {
  const std::uint64_t whole = record_size(record.length);
  std::uint64_t position = record.position;
  std::uint32_t zero_sectors = 0;
  std::size_t filled = 0;
  const auto flush = [&](bool sync) {
    const int error = write_blocks(buffer.data(), filled, position, sync);
    position += filled;
    filled = 0;
    return error;
  };
  const auto flush_full = [&] {
    zero_sectors += count_zero_sectors(std::string_view(buffer.data(), filled));
    return flush(false);
  };
  encode_record_header(buffer.data(), header_, record, HeaderCopy::first);
  filled = kRecordHeader;
  for (const core::Bytes& part : parts) {
    for (std::string_view left = part.view(); !left.empty();) {
      const std::size_t taken = left.copy(buffer.data() + filled, buffer.size() - filled);
      filled += taken;
      left.remove_prefix(taken);
      if (filled < buffer.size()) continue;
      if (const int error = flush_full(); error != 0) return error;
    }
  }
  const std::uint64_t left = whole - (position - record.position) - filled;
  if (filled + left > buffer.size()) {  // The padding alone crosses the buffer's end.
    std::memset(buffer.data() + filled, 0, buffer.size() - filled);
    filled = buffer.size();
    if (const int error = flush_full(); error != 0) return error;
  }
  const std::uint64_t end = whole - (position - record.position);
  std::memset(buffer.data() + filled, 0, end - filled);
  filled = end;
  // The last sector has the header in it.
  record.zero_sectors =
      zero_sectors + count_zero_sectors(std::string_view(buffer.data(), end - kSector));
  encode_record_header(buffer.data() + end - kRecordHeader, header_, record, HeaderCopy::last);
  if (position == record.position) {
    encode_record_header(buffer.data(), header_, record, HeaderCopy::first);
    return flush(true);
  }
  if (const int error = flush(false); error != 0) return error;
  if (::fdatasync(file_.fd()) != 0) die("cannot sync", errno);
  return 0;
}

core::Result<std::uint64_t> WalSegmentWriter::write(std::uint64_t sequence,
                                                    const std::vector<core::Bytes>& parts,
                                                    std::uint64_t length, AlignedBuffer& buffer,
                                                    bool expects_readers) {
  // Small records are copied to a data object, which is then in the cache anyway.
  use_page_cache(expects_readers && length >= kLargeRecord);
  RecordHeader record;
  record.sequence = sequence;
  record.length = length;
  record.position = position_;
  for (const core::Bytes& part : parts) {
    record.payload_crc = core::extend_crc32c(record.payload_crc, part.view());
  }
  const int error = write_record(record, parts, buffer);
  if (is_lack_of_space(error)) {
    // Only where reserving promises nothing (copy on write). What was written becomes zeros again.
    is_finished_ = true;
    if (::ftruncate(file_.fd(), static_cast<off_t>(position_)) != 0 ||
        ::ftruncate(file_.fd(), static_cast<off_t>(header_.size)) != 0) {
      die_of_disk("cannot truncate", path_, errno);
    }
    sync_or_die(file_.fd(), path_);
    return disk_failure("cannot write WAL segment", path_, error);
  }
  if (error != 0) die("cannot write", error);
  const std::uint64_t payload_at = position_ + kRecordHeader;
  newest_size_ = record_size(length);
  position_ += newest_size_;
  overwritten_ = std::max(overwritten_, position_);
  return payload_at;
}

core::Result<void> WalSegmentWriter::leave(std::uint64_t next_number, std::uint64_t next_sequence,
                                           AlignedBuffer& buffer) {
  is_finished_ = true;
  const SegmentFooter footer{next_number, next_sequence, position_};
  encode_footer_block(header_, footer).copy(buffer.data(), kWalBlock);
  const int error = write_blocks(buffer.data(), kWalBlock, end_, true);
  if (is_lack_of_space(error)) {
    return disk_failure("cannot write the footer of WAL segment", path_, error);
  }
  if (error != 0) die_of_disk("cannot write", path_, error);
  return {};
}

bool WalSegmentWriter::wants_preparation() const {
  return !is_finished_ && newest_size_ < kLargeRecord && overwritten_ < end_ &&
         overwritten_ - position_ < kPrepareStep / 2;
}

void WalSegmentWriter::prepare(AlignedBuffer& buffer) {
  const std::uint64_t step =
      std::min({kPrepareStep, end_ - overwritten_, static_cast<std::uint64_t>(buffer.size())});
  std::memset(buffer.data(), 0, step);
  const int error = write_blocks(buffer.data(), step, overwritten_, false);
  if (is_lack_of_space(error)) {
    overwritten_ = end_;  // Not again; an append will find out, and say so.
    return;
  }
  if (error != 0) die_of_disk("cannot write", path_, error);
  sync_or_die(file_.fd(), path_);
  overwritten_ += step;
}

}  // namespace adapters
