#include "streams/model/record/unpack_batch.h"

#include <fmt/format.h>
#include <lz4frame.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <memory>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/model/record/batch_layout.h"
#include "streams/model/record/record_batch.h"

namespace stream {
namespace {

constexpr std::size_t kPiece = std::size_t{64} << 10;

// Java's clients wrap snappy into blocks of their own.
constexpr std::string_view kXerial{"\x82SNAPPY\0", 8};
constexpr std::size_t kXerialHeader = 16;

// Three bytes of snappy become 64 at most.
constexpr std::size_t kBestSnappy = 22;

std::unexpected<core::Error> bad(const char* codec) {
  return core::fail(core::Errc::corrupt,
                    fmt::format("record batch: its {} data cannot be decompressed", codec));
}

std::unexpected<core::Error> too_much() {
  return core::fail(core::Errc::limit,
                    fmt::format("record batch: the decompressed size exceeds the limit of {} bytes",
                                kMostUnpacked));
}

/// Room for more at the end of `out`; none: it has had all that it may.
char* make_room(std::string& out, std::size_t used) {
  if (out.size() - used >= kPiece) return out.data() + used;
  if (used + kPiece > kMostUnpacked) return nullptr;
  out.resize(std::min(std::max(out.size() * 2, used + kPiece), kMostUnpacked));
  return out.data() + used;
}

core::Result<void> unpack_gzip(std::string_view packed, std::string& out) {
  z_stream stream{};
  if (inflateInit2(&stream, 16 + MAX_WBITS) != Z_OK) return bad("gzip");
  const std::unique_ptr<z_stream, decltype(&inflateEnd)> held(&stream, inflateEnd);
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
  stream.avail_in = static_cast<uInt>(packed.size());
  std::size_t used = out.size();
  for (int result = Z_OK; result != Z_STREAM_END;) {
    char* room = make_room(out, used);
    if (room == nullptr) return too_much();
    stream.next_out = reinterpret_cast<Bytef*>(room);
    stream.avail_out = static_cast<uInt>(out.size() - used);
    const uInt before = stream.avail_out;
    result = inflate(&stream, Z_NO_FLUSH);
    used += before - stream.avail_out;
    const bool is_stuck = before == stream.avail_out && stream.avail_in == 0;
    if ((result != Z_OK && result != Z_STREAM_END) || (result == Z_OK && is_stuck)) {
      return bad("gzip");
    }
    // Some clients write in several goes, each of which is whole by itself.
    const bool goes_on = result == Z_STREAM_END && stream.avail_in >= 2 &&
                         stream.next_in[0] == 0x1f && stream.next_in[1] == 0x8b;
    if (goes_on) result = inflateReset(&stream);
  }
  out.resize(used);
  return {};
}

core::Result<void> unpack_lz4(std::string_view packed, std::string& out) {
  LZ4F_dctx* raw = nullptr;
  if (LZ4F_isError(LZ4F_createDecompressionContext(&raw, LZ4F_VERSION)) != 0) return bad("lz4");
  const std::unique_ptr<LZ4F_dctx, decltype(&LZ4F_freeDecompressionContext)> context(
      raw, LZ4F_freeDecompressionContext);
  std::size_t used = out.size();
  for (std::size_t left = 1; left != 0;) {
    char* room = make_room(out, used);
    if (room == nullptr) return too_much();
    std::size_t taken = packed.size();
    std::size_t given = out.size() - used;
    left = LZ4F_decompress(context.get(), room, &given, packed.data(), &taken, nullptr);
    const bool is_stuck = left != 0 && taken == 0 && given == 0;
    if (LZ4F_isError(left) != 0 || is_stuck) return bad("lz4");
    packed.remove_prefix(taken);
    used += given;
  }
  out.resize(used);
  return {};
}

core::Result<void> unpack_zstd(std::string_view packed, std::string& out) {
  const std::unique_ptr<ZSTD_DStream, decltype(&ZSTD_freeDStream)> stream(ZSTD_createDStream(),
                                                                          ZSTD_freeDStream);
  ZSTD_inBuffer in{packed.data(), packed.size(), 0};
  std::size_t used = out.size();
  for (std::size_t left = 1; left != 0 || in.pos < in.size;) {  // One frame, or more.
    char* room = make_room(out, used);
    if (room == nullptr) return too_much();
    ZSTD_outBuffer given{room, out.size() - used, 0};
    const std::size_t before = in.pos;
    left = ZSTD_decompressStream(stream.get(), &given, &in);
    const bool is_stuck = left != 0 && in.pos == before && given.pos == 0;
    if (ZSTD_isError(left) != 0 || is_stuck) return bad("zstd");
    used += given.pos;
  }
  out.resize(used);
  return {};
}

core::Result<void> unpack_block(std::string_view block, std::string& out) {
  std::size_t size = 0;
  if (!snappy::GetUncompressedLength(block.data(), block.size(), &size)) return bad("snappy");
  if (size > kBestSnappy * block.size()) return bad("snappy");  // Before room is made for a lie.
  if (out.size() + size > kMostUnpacked) return too_much();
  const std::size_t at = out.size();
  out.resize(at + size);
  if (!snappy::RawUncompress(block.data(), block.size(), out.data() + at)) return bad("snappy");
  return {};
}

core::Result<void> unpack_snappy(std::string_view packed, std::string& out) {
  if (!packed.starts_with(kXerial)) return unpack_block(packed, out);
  if (packed.size() < kXerialHeader) return bad("snappy");
  packed.remove_prefix(kXerialHeader);
  while (!packed.empty()) {
    if (packed.size() < 4) return bad("snappy");
    const auto size = core::load_be<std::int32_t>(packed.data());
    packed.remove_prefix(4);
    if (size < 0 || static_cast<std::size_t>(size) > packed.size()) return bad("snappy");
    TRY_VOID(unpack_block(packed.substr(0, static_cast<std::size_t>(size)), out));
    packed.remove_prefix(static_cast<std::size_t>(size));
  }
  return {};
}

core::Result<void> unpack(int codec, std::string_view packed, std::string& out) {
  switch (codec) {
    case 1: return unpack_gzip(packed, out);
    case 2: return unpack_snappy(packed, out);
    case 3: return unpack_lz4(packed, out);
    case 4: return unpack_zstd(packed, out);
    default:
      return core::fail(core::Errc::corrupt,
                        fmt::format("record batch: unknown compression codec {}", codec));
  }
}

}  // namespace

core::Result<std::string> unpack_batch(std::string_view batch) {
  TRY(const BatchHeader header, peek_batch(batch));
  std::string out(batch.substr(0, kBatchHeaderSize));
  const std::string_view packed = batch.substr(kBatchHeaderSize, header.size - kBatchHeaderSize);
  TRY_VOID(unpack(header.attributes & kCodecBits, packed, out));
  const auto plain = static_cast<std::int16_t>(header.attributes & ~kCodecBits);
  core::store_be(out.data() + kCheckedFrom, plain);
  core::store_be(out.data() + kLengthAt, static_cast<std::int32_t>(out.size() - kLengthExcludes));
  core::store_be(out.data() + kCrcAt, core::crc32c(std::string_view(out).substr(kCheckedFrom)));
  return out;
}

}  // namespace stream
