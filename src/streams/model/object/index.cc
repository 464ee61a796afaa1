#include "streams/model/object/index.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"

namespace stream {
namespace {

std::string name(const DataObject& object) {
  return "object " + name_of(object);
}

std::unexpected<core::Error> corrupt_at(const DataObject& object, std::uint64_t position,
                                        std::string_view why) {
  return core::fail(core::Errc::corrupt,
                    fmt::format("{} at byte {}: {}", name(object), position, why));
}

std::unexpected<core::Error> newer(const DataObject& object, int version) {
  return core::fail(
      core::Errc::invalid,
      fmt::format("{} has unsupported format version {}; this release reads versions {} and {}",
                  name(object), version, int{kObjectVersion}, int{kSegmentObjectVersion}));
}

std::string difference(std::uint32_t stored, std::uint32_t computed) {
  return fmt::format("a checksum mismatch (stored {:08x}, computed {:08x})", stored, computed);
}

/// Reads the rows of an index one after the other, filling in what follows from those before.
class IndexParser {
 public:
  IndexParser(std::string_view bytes, const ObjectFooter& footer)
      : reader_(bytes), footer_(footer) {}

  bool read_stream(ObjectStream& stream, std::vector<BlockInfo>& blocks) {
    const std::uint64_t step = reader_.uvarint();
    if (step == 0 || step > std::numeric_limits<std::uint64_t>::max() - id_) return false;
    id_ += step;
    stream.id = core::StreamId{id_};
    stream.epoch = core::Epoch{reader_.uvarint()};
    stream.base = reader_.uvarint();
    stream.end = stream.base;
    if (footer_.is_segment) position_ = 0;
    stream.first_block = static_cast<std::uint32_t>(blocks.size());
    const std::uint64_t count = reader_.uvarint();
    if (count == 0 || count > reader_.left()) return false;
    stream.block_count = static_cast<std::uint32_t>(count);
    for (std::uint64_t i = 0; i < count && reader_.ok(); ++i) {
      if (footer_.is_segment && !skip_gap()) return false;
      const std::uint64_t length = reader_.uvarint();
      if (length > std::numeric_limits<std::uint32_t>::max()) return false;
      if (footer_.is_segment && length > footer_.index_position - position_) return false;
      if (i == 0) stream.position = position_;
      stream.bytes += length;
      blocks.push_back(read_block(stream.end, static_cast<std::uint32_t>(length)));
      if (blocks.back().end <= stream.end) return false;
      stream.end = blocks.back().end;
    }
    stream.producers = reader_.bytes(reader_.uvarint());
    return reader_.ok();
  }

  std::uint64_t read_count() { return reader_.uvarint(); }
  std::uint64_t position() const { return position_; }  // In the object, after all blocks so far.
  const core::ByteReader& reader() const { return reader_; }

 private:
  bool skip_gap() {
    const std::uint64_t gap = reader_.uvarint();
    if (gap > footer_.index_position - position_) return false;
    position_ += gap;
    return true;
  }

  BlockInfo read_block(core::Offset base, std::uint32_t length) {
    BlockInfo block{.position = position_, .length = length};
    block.crc32c = reader_.le<std::uint32_t>();
    block.base = base;
    block.end = base + reader_.uvarint();
    timestamp_ += static_cast<std::uint64_t>(core::unzigzag(reader_.uvarint()));
    block.max_timestamp = static_cast<core::WallMs>(timestamp_);
    position_ += block.length;
    return block;
  }

  core::ByteReader reader_;
  const ObjectFooter& footer_;
  std::uint64_t id_ = 0;
  std::uint64_t position_ = kObjectHeaderSize;
  std::uint64_t timestamp_ = 0;  // Unsigned, so that garbage may overflow it.
};

}  // namespace

core::Result<ObjectFooter> parse_footer(const DataObject& object, std::string_view tail,
                                        std::uint64_t object_size) {
  if (tail.size() < kObjectFooterSize || object_size < kObjectHeaderSize + kObjectFooterSize) {
    return corrupt_at(object, 0, fmt::format("the object is too short ({} bytes)", object_size));
  }
  tail.remove_prefix(tail.size() - kObjectFooterSize);
  const std::uint64_t position = object_size - kObjectFooterSize;
  const char* const at = tail.data();
  if (tail.substr(kFooterMagicAt) != kObjectFooterMagic) {
    return corrupt_at(object, position, "the footer is missing");
  }
  const auto stored = core::load_le<std::uint32_t>(at + kFooterCrcAt);
  const std::uint32_t computed = core::crc32c(tail.substr(0, kFooterCrcAt));
  if (stored != computed) {
    return corrupt_at(object, position, "footer has " + difference(stored, computed));
  }
  const auto version = core::load_le<std::uint8_t>(at + kFooterVersionAt);
  if (version != kObjectVersion && version != kSegmentObjectVersion) return newer(object, version);

  const ObjectFooter footer{
      .object = load_data_object(at + kFooterObjectAt),
      .index_position = core::load_le<std::uint64_t>(at + kFooterIndexPositionAt),
      .index_length = core::load_le<std::uint64_t>(at + kFooterIndexLengthAt),
      .index_crc32c = core::load_le<std::uint32_t>(at + kFooterIndexCrcAt),
      .object_size = core::load_le<std::uint64_t>(at + kFooterObjectSizeAt),
      .is_segment = version == kSegmentObjectVersion};
  if (footer.object != object) {
    return corrupt_at(object, position, "the footer belongs to " + name(footer.object));
  }
  if (footer.object_size != object_size) {
    return corrupt_at(object, position,
                      fmt::format("the footer specifies a size of {} bytes, but the object has {}",
                                  footer.object_size, object_size));
  }
  if (footer.index_position < kObjectHeaderSize || footer.index_position > position ||
      footer.index_length != position - footer.index_position) {
    return corrupt_at(
        object, position,
        fmt::format("the footer specifies an invalid index location ({} bytes at position {})",
                    footer.index_length, footer.index_position));
  }
  return footer;
}

core::Result<void> check_object_header(const DataObject& object, std::string_view head) {
  if (head.size() < kObjectHeaderSize || !head.starts_with(kObjectHeaderMagic)) {
    return corrupt_at(object, 0, "the header is missing");
  }
  const char* const at = head.data();
  const auto stored = core::load_le<std::uint32_t>(at + kHeaderCrcAt);
  const std::uint32_t computed = core::crc32c(head.substr(0, kHeaderCrcAt));
  if (stored != computed)
    return corrupt_at(object, 0, "header has " + difference(stored, computed));
  const auto version = core::load_le<std::uint8_t>(at + kHeaderVersionAt);
  if (version != kObjectVersion) return newer(object, version);
  const DataObject id = load_data_object(at + kHeaderObjectAt);
  if (id != object) return corrupt_at(object, 0, "the header belongs to " + name(id));
  return {};
}

core::Result<bool> has_checked_times(const DataObject& object, std::string_view head) {
  TRY_VOID(check_object_header(object, head));
  return (core::load_le<std::uint8_t>(head.data() + kHeaderFlagsAt) & kTimesCheckedFlag) != 0;
}

core::Result<void> check_block(const DataObject& object, const BlockInfo& block,
                               std::string_view bytes) {
  if (bytes.size() != block.length) {
    return corrupt_at(
        object, block.position,
        fmt::format("expected a block of {} bytes, but found {}", block.length, bytes.size()));
  }
  const std::uint32_t computed = core::crc32c(bytes);
  if (computed != block.crc32c) {
    return corrupt_at(object, block.position, "block has " + difference(block.crc32c, computed));
  }
  return {};
}

const ObjectStream* ObjectIndex::find(core::StreamId id) const {
  const auto found = std::lower_bound(
      streams_.begin(), streams_.end(), id,
      [](const ObjectStream& row, core::StreamId wanted) { return row.id < wanted; });
  return found == streams_.end() || found->id != id ? nullptr : &*found;
}

const BlockInfo* ObjectIndex::find_block(core::StreamId id, core::Offset offset) const {
  const ObjectStream* stream = find(id);
  if (stream == nullptr || offset < stream->base || offset >= stream->end) return nullptr;
  const auto of_stream = blocks(*stream);
  const auto after = std::upper_bound(
      of_stream.begin(), of_stream.end(), offset,
      [](core::Offset wanted, const BlockInfo& block) { return wanted < block.base; });
  return &*(after - 1);
}

core::Result<ObjectIndex> parse_index(const ObjectFooter& footer, core::Bytes bytes) {
  const auto refuse = [&](std::string_view why) {
    return corrupt_at(footer.object, footer.index_position, why);
  };
  if (bytes.size() != footer.index_length) {
    return refuse(fmt::format("expected an index of {} bytes, but found {}", footer.index_length,
                              bytes.size()));
  }
  const std::uint32_t computed = core::crc32c(bytes.view());
  if (computed != footer.index_crc32c) {
    return refuse("index has " + difference(footer.index_crc32c, computed));
  }

  ObjectIndex index;
  index.is_segment_ = footer.is_segment;
  IndexParser parser(bytes.view(), footer);
  const std::uint64_t count = parser.read_count();
  constexpr std::size_t kLeastRow = 12;  // Bytes of a stream with one block.
  index.streams_.reserve(std::min<std::uint64_t>(count, bytes.size() / kLeastRow));
  for (std::uint64_t i = 0; i < count; ++i) {
    ObjectStream stream;
    if (!parser.read_stream(stream, index.blocks_)) {
      return refuse(fmt::format("row {} of the index is malformed", i));
    }
    index.streams_.push_back(stream);
  }
  const bool is_covered = footer.is_segment || parser.position() == footer.index_position;
  if (!parser.reader().at_end() || !is_covered) {
    return refuse("the index does not match the object's contents");
  }
  index.bytes_ = std::move(bytes);
  return index;
}

}  // namespace stream
