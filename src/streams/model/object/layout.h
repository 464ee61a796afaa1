#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "streams/model/object/data_object.h"

namespace stream {

// A data object: header, blocks, index, footer. See docs/internals/formats/data-object.md. Blocks
// are whole record batches of one stream, one after the other; the streams follow each other by id.
// A reader needs the footer (fixed size, at the end) to find the index, and the index to find
// blocks.

inline constexpr std::size_t kObjectHeaderSize = 56;
inline constexpr std::size_t kObjectFooterSize = 80;

// Blocks end before they would grow beyond this; a batch that is larger has one to itself. Large
// enough for few requests and index entries, small enough to be read for a few records.
inline constexpr std::size_t kBlockTarget = std::size_t{1} << 20;

inline constexpr std::uint8_t kObjectVersion = 2;

// A segment object is a finished segment file of the write-ahead log, followed by an index and a
// footer. It has no header, each batch is a block, and the index gives each block's position.
inline constexpr std::uint8_t kSegmentObjectVersion = 3;

inline constexpr std::string_view kObjectHeaderMagic = "CLDRDATA";
inline constexpr std::string_view kObjectFooterMagic = "CLDRFOOT";

// Positions within the header, whose checksum covers what is before it...
inline constexpr std::size_t kHeaderVersionAt = 8;
inline constexpr std::size_t kHeaderFlagsAt = 9;
inline constexpr std::size_t kHeaderObjectAt = 12;
inline constexpr std::size_t kHeaderCrcAt = 52;
// ...and within the footer, likewise; its magic comes last.
inline constexpr std::size_t kFooterIndexPositionAt = 0;
inline constexpr std::size_t kFooterIndexLengthAt = 8;
inline constexpr std::size_t kFooterObjectSizeAt = 16;
inline constexpr std::size_t kFooterObjectAt = 24;
inline constexpr std::size_t kFooterIndexCrcAt = 60;
inline constexpr std::size_t kFooterVersionAt = 64;
inline constexpr std::size_t kFooterCrcAt = 68;
inline constexpr std::size_t kFooterMagicAt = 72;

/// Header flag: the maximum timestamps in the batch headers and in the index are those of the
/// records. Without it they are what producers sent, and may be too low.
inline constexpr std::uint8_t kTimesCheckedFlag = 1;

/// One block, as the index describes it.
struct BlockInfo {
  std::uint64_t position = 0;  // In the object.
  std::uint32_t length = 0;
  std::uint32_t crc32c = 0;
  core::Offset base = 0;
  core::Offset end = 0;
  core::WallMs max_timestamp = 0;
  bool operator==(const BlockInfo&) const = default;
};

/// Where the index of an object lies.
struct ObjectFooter {
  DataObject object;
  std::uint64_t index_position = 0;
  std::uint64_t index_length = 0;
  std::uint32_t index_crc32c = 0;
  std::uint64_t object_size = 0;
  bool is_segment = false;
  bool operator==(const ObjectFooter&) const = default;
};

}  // namespace stream
