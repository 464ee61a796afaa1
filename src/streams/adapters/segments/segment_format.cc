#include "streams/adapters/segments/segment_format.h"

#include <fmt/format.h>

#include <optional>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/adapters/chain/chain_object.h"

namespace adapters {
namespace {

constexpr std::string_view kSegmentFrontMagic = "CWSF";
constexpr std::string_view kSegmentRecordMagic = "CWSR";
constexpr std::uint32_t kSegmentWalVersion = 1;
/// Far above the largest append. It keeps sums of sizes from overflowing.
constexpr std::uint64_t kMaxSegmentRecordBytes = std::uint64_t{1} << 32;

struct SegmentRecordHeader {
  std::uint64_t sequence = 0;
  std::uint64_t length = 0;
  std::uint32_t payload_crc = 0;
};

/// Includes the object's name, so that a segment in the wrong location is detected.
std::uint32_t record_header_crc(const std::string& name, std::string_view fields) {
  return core::extend_crc32c(core::crc32c(name), fields);
}

std::optional<SegmentRecordHeader> decode_record_header(const std::string& name,
                                                        std::string_view bytes) {
  if (bytes.size() < kSegmentRecordHeader) return {};
  core::ByteReader in(bytes);
  if (in.bytes(4) != kSegmentRecordMagic || in.le<std::uint32_t>() != kSegmentWalVersion) return {};
  SegmentRecordHeader header;
  header.sequence = in.le<std::uint64_t>();
  header.length = in.le<std::uint64_t>();
  header.payload_crc = in.le<std::uint32_t>();
  const std::string_view fields = bytes.substr(0, kSegmentRecordHeader - core::kCrc32cSize);
  if (in.le<std::uint32_t>() != record_header_crc(name, fields)) return {};
  if (header.length > kMaxSegmentRecordBytes) return {};
  return header;
}

}  // namespace

std::string encode_segment_front(SegmentStart front) {
  std::string bytes(kSegmentFrontMagic);
  core::put_le(bytes, kSegmentWalVersion);
  core::put_le(bytes, front.number);
  core::put_le(bytes, front.sequence);
  core::append_crc32c(bytes);
  return bytes;
}

core::Result<SegmentStart> decode_segment_front(const WalOwner& owner, std::string_view bytes) {
  const auto checked = core::before_crc32c(bytes);
  core::ByteReader in(checked.value_or(""));
  const bool is_front = in.bytes(4) == kSegmentFrontMagic;
  const auto version = in.le<std::uint32_t>();
  if (is_front && in.ok() && version != kSegmentWalVersion) {
    return core::fail(core::Errc::invalid,
                      fmt::format("WAL object {} has format version {}, but this build reads "
                                  "version {}; run the release that wrote it",
                                  chain_origin_name(owner), version, kSegmentWalVersion));
  }
  SegmentStart front;
  front.number = in.le<std::uint64_t>();
  front.sequence = in.le<std::uint64_t>();
  if (is_front && in.ok() && in.at_end()) return front;
  return core::fail(
      core::Errc::corrupt,
      fmt::format("WAL object {} is corrupt from position {}; restore it from a backup",
                  chain_origin_name(owner), kChainOriginSize));
}

std::string encode_segment_record(const std::string& name, std::uint64_t sequence,
                                  const std::vector<core::Bytes>& payload) {
  std::uint32_t crc = 0;
  for (const core::Bytes& part : payload) crc = core::extend_crc32c(crc, part.view());
  std::string bytes(kSegmentRecordMagic);
  core::put_le(bytes, kSegmentWalVersion);
  core::put_le(bytes, sequence);
  core::put_le(bytes, std::uint64_t{core::total_size(payload)});
  core::put_le(bytes, crc);
  core::put_le(bytes, record_header_crc(name, bytes));
  return bytes;
}

std::uint64_t segment_record_size(const std::string& name, std::string_view bytes) {
  const auto header = decode_record_header(name, bytes);
  return header ? kSegmentRecordHeader + header->length : 0;
}

core::Result<std::vector<ports::WalRecord>> parse_segment(const WalOwner& owner, SegmentStart start,
                                                          const core::Bytes& bytes) {
  const std::string name = chain_name(owner, start.number);
  std::vector<ports::WalRecord> records;
  for (std::uint64_t at = 0; at < bytes.size();) {
    const std::uint64_t sequence = start.sequence + records.size();
    const auto corrupt = [&](const std::string& problem) {
      return core::fail(core::Errc::corrupt,
                        fmt::format("WAL object {}: record {} at position {} {}; restore the "
                                    "object from a backup",
                                    name, sequence, at, problem));
    };
    const auto header = decode_record_header(name, bytes.view().substr(at));
    if (!header) return corrupt("has a corrupt header, or belongs to another object");
    if (header->sequence != sequence) {
      return corrupt(fmt::format("is missing, and record {} is in its place", header->sequence));
    }
    const std::uint64_t position = at + kSegmentRecordHeader;
    if (header->length > bytes.size() - position) return corrupt("is truncated");
    ports::WalRecord& record = records.emplace_back();
    record.sequence = sequence;
    record.location = {start.number, position, header->length};
    record.payload = bytes.slice(position, header->length);
    if (core::crc32c(record.payload.view()) != header->payload_crc) {
      record.damage = fmt::format(
          "WAL object {}: record {} ({} bytes at position {}) does not match its checksum", name,
          sequence, header->length, position);
    }
    at = position + header->length;
  }
  return records;
}

}  // namespace adapters
