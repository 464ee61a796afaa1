#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/adapters/files/file.h"
#include "base/core/bytes.h"
#include "base/core/result.h"
#include "streams/adapters/files/wal_segment.h"

namespace adapters {

/// Memory that O_DIRECT can write from.
class AlignedBuffer {
 public:
  explicit AlignedBuffer(std::size_t size);
  char* data() { return bytes_.get(); }
  std::size_t size() const { return size_; }

 private:
  struct Free {
    void operator()(char* bytes) const;
  };
  std::unique_ptr<char, Free> bytes_;
  std::size_t size_;
};

/// One segment file that is being written, front to back. Errors other than a lack of space end the
/// process, see die_of_disk.
class WalSegmentWriter {
 public:
  /// Makes the file in `directory`, `header.size` bytes of reserved space with the first blocks
  /// overwritten, durable with its name: it never has that name without its header. full,
  /// unavailable: there is no such file.
  static core::Result<std::unique_ptr<WalSegmentWriter>> create(const std::string& directory,
                                                                const SegmentHeader& header);

  const SegmentHeader& header() const { return header_; }
  /// The file's directory has another name now.
  void moved_to(const std::string& directory) {
    path_ = directory + "/" + segment_name(header_.number);
  }
  bool has_room(std::uint64_t payload) const {
    return !is_finished_ && position_ + record_size(payload) <= end_;
  }
  bool is_half_full() const { return is_finished_ || position_ > end_ / 2; }

  /// Durable on return; gives the position of the payload. full: nothing of it stays, and the
  /// segment takes no more. A large record stays in the page cache if it `expects_readers`.
  core::Result<std::uint64_t> write(std::uint64_t sequence, const std::vector<core::Bytes>& parts,
                                    std::uint64_t length, AlignedBuffer& buffer,
                                    bool expects_readers = false);

  /// Says in the footer that the log goes on elsewhere, durable on return. Nothing is written here
  /// any more. full: try again before anything is written elsewhere.
  core::Result<void> leave(std::uint64_t next_number, std::uint64_t next_sequence,
                           AlignedBuffer& buffer);

  /// Whether blocks soon to be written should be overwritten first (while nobody waits).
  bool wants_preparation() const;
  void prepare(AlignedBuffer& buffer);

 private:
  WalSegmentWriter(std::string path, const SegmentHeader& header)
      : path_(std::move(path)), header_(header), end_(header.size - kWalBlock) {}

  int open_and_reserve();
  void use_page_cache(bool is_wanted);
  [[noreturn]] void die(const char* what, int error) const;
  int write_blocks(const char* from, std::size_t length, std::uint64_t position, bool sync);
  int write_record(RecordHeader record, const std::vector<core::Bytes>& parts,
                   AlignedBuffer& buffer);

  std::string path_;
  SegmentHeader header_;
  std::uint64_t end_;  // Of the room for records; the footer follows.
  File file_;
  std::uint64_t position_ = kWalBlock;  // Of the next record.
  std::uint64_t overwritten_ = 0;       // Blocks before this have been written at least once.
  std::uint64_t newest_size_ = 0;       // Of the last record, with its padding.
  bool can_sync_each_write_ = true;
  bool can_bypass_cache_ = true;
  bool is_cached_ = false;
  bool is_finished_ = false;
};

}  // namespace adapters
