#include "streams/format1/old_object.h"

#include <fmt/format.h>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "base/core/encoding/number.h"

namespace format1 {
namespace {

constexpr std::uint8_t kObjectVersion = 1;
constexpr std::uint64_t kHeaderSize = 24;
constexpr std::uint64_t kFooterSize = 56;
constexpr std::size_t kFooterChecksumAt = 44;
constexpr std::size_t kObjectNameDigits = 16;

/// Returns the bytes of the index, which the footer locates.
core::Result<std::string> read_index(const InputFile& file, core::ObjectId id) {
  if (file.size() < kHeaderSize + kFooterSize) return corrupt_file(file.path(), "it is truncated");
  TRY(const std::string footer, file.read(file.size() - kFooterSize, kFooterSize));
  core::ByteReader in(footer);
  const auto position = in.le<std::uint64_t>();
  const auto length = in.le<std::uint64_t>();
  const auto size = in.le<std::uint64_t>();
  const auto object = in.le<std::uint64_t>();
  const auto index_checksum = in.le<std::uint32_t>();
  const auto version = in.le<std::uint8_t>();
  (void)in.bytes(7);
  const auto checksum = in.le<std::uint32_t>();
  if (in.bytes(8) != "CLDRFOOT" || version != kObjectVersion || size != file.size() ||
      checksum != core::crc32c(std::string_view(footer).substr(0, kFooterChecksumAt))) {
    return corrupt_file(file.path(), "its footer is invalid");
  }
  if (object != raw(id)) return corrupt_file(file.path(), fmt::format("it is object {}", object));
  TRY(std::string index, file.read(position, length));
  if (core::crc32c(index) != index_checksum) {
    return corrupt_file(file.path(), fmt::format("the index at {} has a wrong checksum", position));
  }
  return index;
}

}  // namespace

std::string old_object_path(const std::string& objects, core::ObjectId id) {
  return fmt::format("{}/data/{:016x}", objects, raw(id));
}

core::Result<std::vector<core::ObjectId>> list_old_objects(const std::string& objects) {
  std::vector<core::ObjectId> ids;
  TRY(const bool is_there, adapters::exists(objects + "/data"));
  if (!is_there) return ids;
  TRY(const auto names, adapters::list_directory(objects + "/data"));
  for (const std::string& name : names) {
    const auto id = core::parse_number<std::uint64_t>(name, 16);
    if (id && name.size() == kObjectNameDigits) ids.push_back(core::ObjectId{*id});
  }
  return ids;
}

core::Result<OldObject> OldObject::open(const std::string& objects, core::ObjectId id) {
  OldObject object;
  TRY(object.file_, InputFile::open(old_object_path(objects, id)));
  TRY(const std::string index, read_index(object.file_, id));
  if (!object.parse_index(index)) return corrupt_file(object.path(), "its index is malformed");
  return object;
}

bool OldObject::parse_index(std::string_view bytes) {
  core::ByteReader in(bytes);
  std::uint64_t id = 0;
  std::uint64_t position = kHeaderSize;
  for (std::uint64_t rows = in.uvarint(); rows > 0 && in.ok(); --rows) {
    id += in.uvarint();
    OldRun& run = runs_[core::StreamId{id}];
    (void)in.uvarint();  // The stream's epoch.
    core::Offset offset = in.uvarint();
    for (std::uint64_t blocks = in.uvarint(); blocks > 0 && in.ok(); --blocks) {
      stream::BlockInfo block{.position = position, .base = offset};
      block.length = static_cast<std::uint32_t>(in.uvarint());
      block.crc32c = in.le<std::uint32_t>();
      block.end = offset + in.uvarint();
      (void)in.uvarint();  // The largest timestamp.
      position += block.length;
      offset = block.end;
      run.blocks.push_back(block);
    }
    if (run.blocks.empty()) return false;
    run.producers = in.bytes(in.uvarint());
  }
  return in.at_end();
}

const OldRun* OldObject::find(core::StreamId id) const {
  const auto found = runs_.find(id);
  return found == runs_.end() ? nullptr : &found->second;
}

core::Result<std::string> OldObject::read(const stream::BlockInfo& block) const {
  TRY(std::string bytes, file_.read(block.position, block.length));
  if (bytes.size() == block.length && core::crc32c(bytes) == block.crc32c) return bytes;
  return corrupt_file(path(), fmt::format("the block at {} has a wrong checksum", block.position));
}

core::Result<stream::ProducerTable> decode_old_producers(std::string_view bytes,
                                                         core::WallMs now_ms) {
  core::ByteReader in(bytes);
  stream::ProducerTable table;
  const bool is_known = in.le<std::uint8_t>() == kObjectVersion;
  if (is_known && !in.at_end()) {
    if (in.le<std::uint8_t>() == 1) {
      (void)table.apply({.stream_seq = std::string(in.bytes(in.uvarint()))}, now_ms);
    }
    for (std::uint64_t count = in.uvarint(); count > 0 && in.ok(); --count) {
      stream::ProducerClaim claim{.id = std::string(in.bytes(in.uvarint()))};
      claim.epoch = in.uvarint();
      claim.sequence = in.uvarint();
      (void)table.apply({.producer = claim}, now_ms);
    }
  }
  if (is_known && in.at_end()) return table;
  return core::fail(core::Errc::corrupt, "a producer table is malformed");
}

}  // namespace format1
