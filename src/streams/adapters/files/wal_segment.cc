#include "streams/adapters/files/wal_segment.h"

#include <fmt/format.h>

#include <cstring>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "base/core/encoding/number.h"

namespace adapters {
namespace {

constexpr std::string_view kSegmentMagic = "CWSG";
constexpr std::string_view kFirstMagic = "CWRH";
constexpr std::string_view kLastMagic = "CWRT";
constexpr std::string_view kFooterMagic = "CWSE";
constexpr std::uint16_t kRecordVersion = 2;
constexpr std::size_t kCopyAt = kWalBlock / 2;
// All of them end with the checksum of what precedes it.
constexpr std::size_t kSegmentCrcAt = kSegmentHeader - 4;
constexpr std::size_t kCrcAt = kRecordHeader - 4;
constexpr std::uint32_t kUnknown = 0xffffffff;
static_assert(kSegmentFooter == kRecordHeader);

std::string encode_segment_header(const SegmentHeader& header) {
  const ports::WalOrigin& origin = header.origin;
  std::string bytes(kSegmentMagic);
  core::put_le(bytes, kSegmentVersion);
  core::put_le(bytes, std::uint16_t{0});
  core::put_le(bytes, static_cast<std::uint32_t>(raw(origin.life.node)));
  core::put_le(bytes, static_cast<std::uint32_t>(kWalBlock));
  core::put_le(bytes, raw(origin.life.epoch));
  core::put_le(bytes, header.number);
  core::put_le(bytes, header.salt);
  core::put_le(bytes, origin.cluster.high);
  core::put_le(bytes, origin.cluster.low);
  core::put_le(bytes, header.size);
  core::put_le(bytes, raw(origin.log_index));
  core::put_le(bytes, origin.log_checksum);
  bytes.resize(kSegmentCrcAt, '\0');
  core::append_crc32c(bytes);
  return bytes;
}

std::optional<SegmentHeader> decode_segment_header(std::string_view bytes) {
  const auto checked = core::before_crc32c(bytes.substr(0, kSegmentCrcAt + core::kCrc32cSize));
  if (!checked) return {};
  core::ByteReader in(*checked);
  if (in.bytes(4) != kSegmentMagic || in.le<std::uint16_t>() != kSegmentVersion) return {};
  (void)in.le<std::uint16_t>();
  SegmentHeader header;
  ports::WalOrigin& origin = header.origin;
  origin.life.node = core::NodeId{in.le<std::uint32_t>()};
  if (in.le<std::uint32_t>() != kWalBlock) return {};
  origin.life.epoch = core::Epoch{in.le<std::uint64_t>()};
  header.number = in.le<std::uint64_t>();
  header.salt = in.le<std::uint64_t>();
  origin.cluster.high = in.le<std::uint64_t>();
  origin.cluster.low = in.le<std::uint64_t>();
  header.size = in.le<std::uint64_t>();
  origin.log_index = core::Index{in.le<std::uint64_t>()};
  origin.log_checksum = in.le<std::uint64_t>();
  return header;
}

std::uint32_t header_crc(std::uint64_t salt, std::string_view bytes) {
  char salted[8];
  core::store_le(salted, salt);
  return core::extend_crc32c(core::crc32c(std::string_view(salted, sizeof salted)), bytes);
}

/// A block that holds `bytes` twice.
std::string twice(std::string_view bytes) {
  std::string block(kWalBlock, '\0');
  block.replace(0, bytes.size(), bytes);
  block.replace(kCopyAt, bytes.size(), bytes);
  return block;
}

}  // namespace

std::string encode_segment_block(const SegmentHeader& header) {
  return twice(encode_segment_header(header));
}

std::string encode_footer_block(const SegmentHeader& segment, const SegmentFooter& footer) {
  std::string bytes(kFooterMagic);
  core::put_le(bytes, kSegmentVersion);
  core::put_le(bytes, std::uint16_t{0});
  core::put_le(bytes, static_cast<std::uint32_t>(raw(segment.origin.life.node)));
  core::put_le(bytes, std::uint32_t{0});
  core::put_le(bytes, raw(segment.origin.life.epoch));
  core::put_le(bytes, segment.number);
  core::put_le(bytes, footer.next_number);
  core::put_le(bytes, footer.next_sequence);
  core::put_le(bytes, footer.end);
  bytes.resize(kCrcAt, '\0');
  core::put_le(bytes, header_crc(segment.salt, bytes));
  return twice(bytes);
}

std::optional<SegmentFooter> decode_footer_block(std::string_view block,
                                                 const SegmentHeader& segment) {
  if (block.size() < kWalBlock) return {};
  for (const std::size_t at : {std::size_t{0}, kCopyAt}) {
    const std::string_view bytes = block.substr(at, kSegmentFooter);
    const std::string_view checked = bytes.substr(0, kCrcAt);
    const auto crc = core::load_le<std::uint32_t>(bytes.data() + kCrcAt);
    if (crc != header_crc(segment.salt, checked)) continue;
    core::ByteReader in(checked);
    if (in.bytes(4) != kFooterMagic || in.le<std::uint16_t>() != kSegmentVersion) continue;
    (void)in.le<std::uint16_t>();
    core::Life life;
    life.node = core::NodeId{in.le<std::uint32_t>()};
    (void)in.le<std::uint32_t>();
    life.epoch = core::Epoch{in.le<std::uint64_t>()};
    const auto number = in.le<std::uint64_t>();
    if (life != segment.origin.life || number != segment.number) continue;
    SegmentFooter footer;
    footer.next_number = in.le<std::uint64_t>();
    footer.next_sequence = in.le<std::uint64_t>();
    footer.end = in.le<std::uint64_t>();
    return footer;
  }
  return {};
}

/// The end of a log is megabytes of zeros: each byte equals the next one, at the speed of memcmp.
bool is_zero(std::string_view bytes) {
  if (bytes.empty()) return true;
  return bytes[0] == '\0' && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0;
}

std::uint32_t count_zero_sectors(std::string_view bytes) {
  std::uint32_t count = 0;
  for (std::size_t at = 0; at + kSector <= bytes.size(); at += kSector) {
    if (is_zero(bytes.substr(at, kSector))) ++count;
  }
  return count;
}

SegmentBlock decode_segment_block(std::string_view block) {
  SegmentBlock found;
  if (block.size() < kWalBlock) return found;
  const std::string_view copies[] = {block.substr(0, kSegmentHeader),
                                     block.substr(kCopyAt, kSegmentHeader)};
  std::uint16_t versions[2] = {};
  for (int i = 0; i < 2; ++i) {
    if (!found.header) found.header = decode_segment_header(copies[i]);
    if (copies[i].substr(0, 4) != kSegmentMagic) continue;
    versions[i] = core::load_le<std::uint16_t>(copies[i].data() + 4);
  }
  // Both must say so: one alone may be a flipped bit.
  if (!found.header && versions[0] == versions[1] && versions[0] != kSegmentVersion) {
    found.other_version = versions[0];
  }
  return found;
}

void encode_record_header(char* to, const SegmentHeader& segment, const RecordHeader& record,
                          HeaderCopy copy) {
  std::string bytes(copy == HeaderCopy::first ? kFirstMagic : kLastMagic);
  core::put_le(bytes, kRecordVersion);
  core::put_le(bytes, std::uint16_t{0});
  core::put_le(bytes, static_cast<std::uint32_t>(raw(segment.origin.life.node)));
  core::put_le(bytes, record.payload_crc);
  core::put_le(bytes, raw(segment.origin.life.epoch));
  core::put_le(bytes, segment.number);
  core::put_le(bytes, record.sequence);
  core::put_le(bytes, record.length);
  core::put_le(bytes, record.position);
  core::put_le(bytes, record.zero_sectors.value_or(kUnknown));
  core::put_le(bytes, header_crc(segment.salt, bytes));
  bytes.copy(to, bytes.size());
}

std::optional<RecordHeader> decode_record_header(std::string_view bytes,
                                                 const SegmentHeader& segment, HeaderCopy copy) {
  const std::string_view magic = copy == HeaderCopy::first ? kFirstMagic : kLastMagic;
  if (bytes.size() < kRecordHeader || bytes.substr(0, 4) != magic) return {};
  const std::string_view checked = bytes.substr(0, kCrcAt);
  const auto crc = core::load_le<std::uint32_t>(bytes.data() + kCrcAt);
  if (crc != header_crc(segment.salt, checked)) return {};
  core::ByteReader in(checked.substr(4));
  if (in.le<std::uint16_t>() != kRecordVersion) return {};
  (void)in.le<std::uint16_t>();
  RecordHeader record;
  core::Life life;
  life.node = core::NodeId{in.le<std::uint32_t>()};
  record.payload_crc = in.le<std::uint32_t>();
  life.epoch = core::Epoch{in.le<std::uint64_t>()};
  const auto number = in.le<std::uint64_t>();
  record.sequence = in.le<std::uint64_t>();
  record.length = in.le<std::uint64_t>();
  record.position = in.le<std::uint64_t>();
  const auto zero_sectors = in.le<std::uint32_t>();
  if (zero_sectors != kUnknown) record.zero_sectors = zero_sectors;
  if (life != segment.origin.life || number != segment.number) return {};
  if (record.position % kWalBlock != 0 || record.length > std::uint64_t{1} << 40) return {};
  return record;
}

std::string segment_name(std::uint64_t number) {
  return fmt::format("{:016x}.wal", number);
}

std::optional<std::uint64_t> segment_number(std::string_view name) {
  if (name.size() != 20 || !name.ends_with(".wal")) return {};
  return core::parse_number<std::uint64_t>(name.substr(0, 16), 16);
}

}  // namespace adapters
