#include "streams/model/object/whole_object.h"

#include <string>
#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/model/object/index.h"

namespace stream {
namespace {

/// A copy of a header or footer with another object name, and the checksum that follows from it.
core::Bytes with_object_name(std::string_view original, std::size_t name_at, std::size_t crc_at,
                             const DataObject& object) {
  std::string bytes(original);
  store_data_object(bytes.data() + name_at, object);
  core::store_le(bytes.data() + crc_at, core::crc32c(std::string_view(bytes).substr(0, crc_at)));
  return core::Bytes(std::move(bytes));
}

}  // namespace

core::Result<ObjectIndex> parse_whole_index(const DataObject& object, const core::Bytes& bytes) {
  TRY(const ObjectFooter footer, parse_footer(object, bytes.view(), bytes.size()));
  return parse_index(footer, bytes.slice(footer.index_position, footer.index_length));
}

core::Result<void> check_whole_object(const DataObject& object, const core::Bytes& bytes) {
  TRY(const ObjectIndex index, parse_whole_index(object, bytes));
  if (!index.is_segment()) TRY_VOID(check_object_header(object, bytes.view()));
  for (const ObjectStream& part : index.streams()) {
    for (const BlockInfo& block : index.blocks(part)) {
      TRY_VOID(check_block(object, block, bytes.view().substr(block.position, block.length)));
    }
  }
  return {};
}

std::vector<core::Bytes> rename_object(const core::Bytes& bytes, const DataObject& to) {
  const std::size_t footer_at = bytes.size() - kObjectFooterSize;
  const std::string_view old_footer = bytes.view().substr(footer_at);
  const core::Bytes footer = with_object_name(old_footer, kFooterObjectAt, kFooterCrcAt, to);
  const DataObject from = load_data_object(old_footer.data() + kFooterObjectAt);
  if (core::load_le<std::uint8_t>(old_footer.data() + kFooterVersionAt) == kSegmentObjectVersion ||
      !check_object_header(from, bytes.view())) {
    return {bytes.slice(0, footer_at), footer};
  }
  const std::string_view header = bytes.view().substr(0, kObjectHeaderSize);
  return {with_object_name(header, kHeaderObjectAt, kHeaderCrcAt, to),
          bytes.slice(kObjectHeaderSize, footer_at - kObjectHeaderSize), footer};
}

}  // namespace stream
