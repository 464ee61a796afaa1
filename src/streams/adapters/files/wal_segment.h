#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/ids.h"
#include "streams/ports/wal.h"

namespace adapters {

// The outer framing of a local write-ahead log: docs/internals/formats/wal.md, "Segments". All
// integers are little-endian. A segment is a header block, then records, each padded to whole
// blocks, then zeros, then a footer block. What says how long a record is stands at both of its
// ends, so that no single damaged place hides where the next one begins. The footer is written when
// the log goes on in another segment: that one can then not be lost without a trace.

inline constexpr std::size_t kWalBlock = 4096;
inline constexpr std::size_t kRecordHeader = 64;
inline constexpr std::size_t kSegmentHeader = 128;  // At 0 and, again, in the middle of the block.
inline constexpr std::size_t kSegmentFooter = 64;   // Likewise, in the last block.
inline constexpr std::size_t kSector = 512;         // What a disk writes whole or not at all.
inline constexpr std::uint16_t kSegmentVersion = 2;

struct SegmentHeader {
  ports::WalOrigin origin;
  std::uint64_t number = 0;
  std::uint64_t size = 0;  // Of the file: a shorter one has lost something.
  /// Drawn once for a life and part of the checksum of its record headers: bytes that a client
  /// sends can never pass for one.
  std::uint64_t salt = 0;
  bool operator==(const SegmentHeader&) const = default;
};

/// Written when a segment is left.
struct SegmentFooter {
  std::uint64_t next_number = 0;    // Where the log goes on...
  std::uint64_t next_sequence = 0;  // ...with this record...
  std::uint64_t end = 0;            // ...and where it ends here.
  bool operator==(const SegmentFooter&) const = default;
};

struct RecordHeader {
  std::uint64_t sequence = 0;
  std::uint64_t length = 0;    // Of the payload.
  std::uint64_t position = 0;  // Of this record in the segment.
  std::uint32_t payload_crc = 0;
  /// How many sectors of the whole record, padding included, are nothing but zeros. More of them
  /// than that were never written; with no more the record was complete once. None: the header in
  /// front of a long record, which is written before the rest is looked at.
  std::optional<std::uint32_t> zero_sectors;
  bool operator==(const RecordHeader&) const = default;
};

enum class HeaderCopy { first, last };  // The last is the end of the record's last block.

/// Bytes of a record with its headers and padding.
constexpr std::uint64_t record_size(std::uint64_t payload) {
  return (payload + 2 * kRecordHeader + kWalBlock - 1) / kWalBlock * kWalBlock;
}

/// The whole first block.
std::string encode_segment_block(const SegmentHeader& header);

struct SegmentBlock {
  std::optional<SegmentHeader> header;  // None: neither copy makes sense.
  std::uint16_t other_version = 0;      // Not 0: another build wrote it, in this version.
};
SegmentBlock decode_segment_block(std::string_view block);

/// The whole last block, and back; none if neither copy makes sense for that segment.
std::string encode_footer_block(const SegmentHeader& segment, const SegmentFooter& footer);
std::optional<SegmentFooter> decode_footer_block(std::string_view block,
                                                 const SegmentHeader& segment);

/// How many whole sectors of `bytes` are nothing but zeros.
std::uint32_t count_zero_sectors(std::string_view bytes);
bool is_zero(std::string_view bytes);

/// Writes kRecordHeader bytes.
void encode_record_header(char* to, const SegmentHeader& segment, const RecordHeader& record,
                          HeaderCopy copy);

/// None if these kRecordHeader bytes are no header of a record of this segment.
std::optional<RecordHeader> decode_record_header(std::string_view bytes,
                                                 const SegmentHeader& segment, HeaderCopy copy);

/// What is being made has this behind its name.
inline constexpr std::string_view kMaking = ".making";

/// `{number}.wal` as 16 hexadecimal digits, and back.
std::string segment_name(std::uint64_t number);
std::optional<std::uint64_t> segment_number(std::string_view name);

}  // namespace adapters
