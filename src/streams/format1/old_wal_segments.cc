#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/format1/input_file.h"
#include "streams/format1/old_wal_records.h"

namespace format1 {
namespace {

// A segment is a header block, then records, then zeros. A record is a header, the payload, padding
// and a copy of the header that ends at a block boundary.
constexpr std::uint64_t kBlock = 4096;
constexpr std::size_t kHeader = 64;
constexpr std::size_t kChecksumAt = 60;
constexpr std::size_t kSector = 512;
constexpr std::uint64_t kScanBytes = 1 << 20;
constexpr std::uint64_t kMaxLength = std::uint64_t{1} << 40;  // Keeps positions from overflowing.
constexpr std::uint32_t kSegmentVersion = 1;  // Includes the two zero bytes after it.

struct RecordHeader {
  std::uint32_t checksum = 0;  // Of the payload.
  std::uint64_t sequence = 0;
  std::uint64_t length = 0;
  std::uint64_t position = 0;

  std::uint64_t end() const {
    return position + (length + 2 * kHeader + kBlock - 1) / kBlock * kBlock;
  }
};

bool is_zero(std::string_view bytes) {
  if (bytes.empty()) return true;
  return bytes[0] == '\0' && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0;
}

class SegmentReader {
 public:
  SegmentReader(InputFile file, core::Life life, std::uint64_t number)
      : file_(std::move(file)), life_(life), number_(number) {}

  /// `expected` is the sequence number of the next record, if known; it is advanced.
  core::Result<void> read(bool is_last, std::optional<std::uint64_t>& expected,
                          const RecordVisitor& visit) {
    TRY(const std::string block, file_.read(0, kBlock));
    if (!read_salt(block, 0) && !read_salt(block, kBlock / 2)) {
      // A crash interrupted the creation of the segment.
      TRY(const bool is_empty, is_all_zero());
      if (is_last && is_empty) return {};
      return corrupt_file(file_.path(), "both copies of its header are invalid");
    }
    for (std::uint64_t position = kBlock;;) {
      TRY(const auto header, header_at(position));
      if (!header) return {};
      if (expected && header->sequence != *expected) {
        return corrupt_file(file_.path(),
                            fmt::format("position {} has record {} instead of record {}", position,
                                        header->sequence, *expected));
      }
      TRY(const std::string bytes, file_.read(position, header->end() - position));
      const std::string_view payload =
          std::string_view(bytes).substr(std::min(kHeader, bytes.size()), header->length);
      if (core::crc32c(payload) != header->checksum && is_torn(*header, bytes)) {
        TRY(const auto later, find_record(header->end()));
        if (!later) {
          report_torn(position);
          return {};
        }
      }
      TRY_VOID(visit(payload, file_.path()));
      expected = header->sequence + 1;
      position = header->end();
    }
  }

 private:
  bool read_salt(std::string_view block, std::size_t at) {
    if (block.size() < kBlock) return false;
    const std::string_view bytes = block.substr(at, kHeader);
    core::ByteReader in(bytes);
    const bool is_valid =
        in.bytes(4) == "CWSG" && in.le<std::uint32_t>() == kSegmentVersion &&
        in.le<std::uint32_t>() == raw(life_.node) && in.le<std::uint32_t>() == kBlock &&
        in.le<std::uint64_t>() == raw(life_.epoch) && in.le<std::uint64_t>() == number_;
    salt_checksum_ = core::crc32c(in.bytes(sizeof(std::uint64_t)));
    return is_valid && core::load_le<std::uint32_t>(bytes.data() + kChecksumAt) ==
                           core::crc32c(bytes.substr(0, kChecksumAt));
  }

  core::Result<bool> is_all_zero() const {
    for (std::uint64_t at = 0; at < file_.size(); at += kScanBytes) {
      TRY(const std::string chunk, file_.read(at, kScanBytes));
      if (!is_zero(chunk)) return false;
    }
    return true;
  }

  std::optional<RecordHeader> decode(std::string_view bytes, std::string_view magic) const {
    if (bytes.size() < kHeader || !bytes.starts_with(magic)) return {};
    if (core::load_le<std::uint32_t>(bytes.data() + kChecksumAt) !=
        core::extend_crc32c(salt_checksum_, bytes.substr(0, kChecksumAt))) {
      return {};
    }
    core::ByteReader in(bytes.substr(magic.size()));
    if (in.le<std::uint32_t>() != kSegmentVersion || in.le<std::uint32_t>() != raw(life_.node))
      return {};
    RecordHeader header;
    header.checksum = in.le<std::uint32_t>();
    if (in.le<std::uint64_t>() != raw(life_.epoch) || in.le<std::uint64_t>() != number_) return {};
    header.sequence = in.le<std::uint64_t>();
    header.length = in.le<std::uint64_t>();
    header.position = in.le<std::uint64_t>();
    return header.length < kMaxLength ? std::optional(header) : std::nullopt;
  }

  /// The first record at or after `from`, found by either copy of its header.
  core::Result<std::optional<RecordHeader>> find_record(std::uint64_t from) const {
    for (std::uint64_t at = from; at < file_.size(); at += kScanBytes) {
      TRY(const std::string chunk, file_.read(at, kScanBytes));
      for (std::size_t i = 0; i + kBlock <= chunk.size(); i += kBlock) {
        const std::string_view block = std::string_view(chunk).substr(i, kBlock);
        const auto first = decode(block, "CWRH");
        if (first && first->position == at + i) return first;
        const auto last = decode(block.substr(kBlock - kHeader), "CWRT");
        if (last && last->position >= from && last->end() == at + i + kBlock) return last;
      }
    }
    return std::nullopt;
  }

  /// None: the segment's records end at `position`.
  core::Result<std::optional<RecordHeader>> header_at(std::uint64_t position) const {
    TRY(const std::string bytes, file_.read(position, kHeader));
    const auto header = decode(bytes, "CWRH");
    if (header && header->position == position) return header;
    TRY(const auto found, find_record(position));
    if (found && found->position != position) {
      return corrupt_file(file_.path(), fmt::format("the record at {} is unreadable", position));
    }
    if (!found && !is_zero(bytes)) report_torn(position);
    return found;
  }

  /// Space is zeroed before it is used and is written in whole sectors. So a record that a crash
  /// interrupted has a sector of zeros. A record without one was complete and may be acknowledged.
  static bool is_torn(const RecordHeader& header, std::string_view bytes) {
    if (bytes.size() < header.end() - header.position) return true;
    if (is_zero(bytes.substr(bytes.size() - kHeader))) return true;
    for (std::size_t at = 0; at < kHeader + header.length; at += kSector) {
      if (is_zero(bytes.substr(at, kSector))) return true;
    }
    return false;
  }

  void report_torn(std::uint64_t position) const {
    spdlog::warn("format 1: {} ends with an incomplete write at position {}; it is skipped",
                 file_.path(), position);
  }

  InputFile file_;
  core::Life life_;
  std::uint64_t number_;
  std::uint32_t salt_checksum_ = 0;
};

}  // namespace

core::Result<void> read_old_segments(const std::string& directory, core::Life life,
                                     const std::vector<std::uint64_t>& numbers,
                                     const RecordVisitor& visit) {
  if (numbers.empty()) return {};
  // Only a WAL that was never trimmed starts with record 0.
  std::optional<std::uint64_t> expected;
  if (numbers.front() == 0) expected = 0;
  for (std::uint64_t number = numbers.front(); number <= numbers.back(); ++number) {
    TRY(InputFile file, InputFile::open(fmt::format("{}/{:016x}.wal", directory, number)));
    SegmentReader reader(std::move(file), life, number);
    TRY_VOID(reader.read(number == numbers.back(), expected, visit));
  }
  return {};
}

}  // namespace format1
