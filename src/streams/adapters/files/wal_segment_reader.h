#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/adapters/files/file.h"
#include "base/core/bytes.h"
#include "base/core/result.h"
#include "streams/adapters/files/read_buffer.h"
#include "streams/adapters/files/wal_segment.h"
#include "streams/adapters/wal_owner.h"
#include "streams/ports/wal.h"

namespace adapters {

/// Reads the records of one segment file, front to back, and finds its way past damage.
class WalSegmentReader {
 public:
  enum class Stop {
    more,  // There is more; call again.
    end,   // Nothing was ever written here, or the footer says that the segment was left here.
    torn,  // What is here was never finished: no record follows, and none is acknowledged.
    lost,  // Something was here and makes no sense any more; a record may follow elsewhere.
  };

  /// `salt` is that of the life's other segments, for the case that only this header is damaged.
  /// invalid: a build with another format wrote it. corrupt: it is not the segment that it should
  /// be, it is shorter than it was made, or its header is damaged and `salt` is not known.
  /// With `allows_truncation`, a short file is read as far as it goes.
  static core::Result<WalSegmentReader> open(const std::string& path, const WalOwner& owner,
                                             std::uint64_t number,
                                             std::optional<std::uint64_t> salt,
                                             bool allows_truncation = false);

  const std::string& path() const { return path_; }
  const SegmentHeader& header() const { return header_; }
  /// Where the log goes on, if it does.
  const std::optional<SegmentFooter>& footer() const { return footer_; }
  std::uint64_t position() const { return position_; }
  /// Where the room for records ends.
  std::uint64_t end() const { return size_; }

  /// What is known of the next sequence; none in the first segment of a trimmed log.
  void expect(std::optional<std::uint64_t> sequence) { expected_ = sequence; }
  std::optional<std::uint64_t> expected() const { return expected_; }

  /// The first record's sequence, if there is a record anywhere in this segment.
  core::Result<std::optional<std::uint64_t>> first_sequence();

  /// Appends records to `found` until about `max_bytes` (at least one, if there is one) or a stop.
  /// `is_followed`: a later segment has records, so nothing here can be a torn tail.
  /// corrupt: more than one record is gone, see WalStore::replay.
  core::Result<Stop> read(std::size_t max_bytes, bool is_followed,
                          std::vector<ports::WalRecord>& found);

  /// For a `lost` stop: the record that stood there, as damaged, with whatever bytes are there.
  core::Result<ports::WalRecord> lost_record(std::uint64_t sequence);

 private:
  WalSegmentReader(std::string path, File file, std::uint64_t size)
      : path_(std::move(path)), file_(std::move(file)), size_(size) {}

  core::Result<void> check_header(const WalOwner& owner, std::uint64_t number) const;

  /// Of the room for records alone; load_at: of the file.
  std::unexpected<core::Error> without_header() const;
  std::unexpected<core::Error> cut_short(std::uint64_t at) const;
  core::Result<core::Bytes> load(std::uint64_t position, std::uint64_t length) const;
  core::Result<core::Bytes> load_at(std::uint64_t position, std::uint64_t length) const;
  core::Result<void> move_window(std::uint64_t position, std::uint64_t needed);
  core::Result<std::optional<RecordHeader>> find_record(std::uint64_t from) const;
  core::Result<std::optional<RecordHeader>> header_at(std::uint64_t position);
  core::Result<std::optional<Stop>> step_over_damage(bool is_followed,
                                                     std::vector<ports::WalRecord>& found);
  core::Result<std::optional<Stop>> take(const RecordHeader& header, bool is_followed,
                                         std::vector<ports::WalRecord>& found);
  core::Result<bool> is_torn(const RecordHeader& header) const;
  ports::WalRecord damaged(std::uint64_t sequence, std::uint64_t position, core::Bytes there,
                           std::string why) const;

  std::string path_;
  File file_;
  std::uint64_t size_;  // Of the header and the room for records.
  SegmentHeader header_;
  std::optional<SegmentFooter> footer_;
  std::uint64_t position_ = kWalBlock;
  std::optional<std::uint64_t> expected_;
  core::Bytes window_;           // What was read last...
  std::uint64_t window_at_ = 0;  // ...from here.
  std::size_t window_bytes_ = 1 << 20;
  ReadBuffer buffer_;  // Of window_.
};

}  // namespace adapters
