#include "streams/model/record/pack_batch.h"

#include <fmt/format.h>
#include <lz4frame.h>
#include <lz4hc.h>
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

// The stream format of snappy-java: magic, version 1, minimum version 1, then blocks with lengths.
constexpr std::string_view kSnappyStreamHeader{"\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16};
constexpr std::size_t kSnappyBlockSize = std::size_t{32} << 10;

// Kafka uses the fast LZ4 compressor at its default level, and LZ4 HC at every other level.
constexpr int kDefaultLz4Level = 9;

// Higher zstd levels use windows of up to 128 MiB. The window of level 19 limits the memory of the
// compressor and of every consumer.
constexpr int kLastSmallWindowLevel = 19;
constexpr int kMaxZstdWindowLog = 23;

std::unexpected<core::Error> cannot_pack(std::string_view codec, std::string_view reason) {
  return core::fail(core::Errc::invalid,
                    fmt::format("record batch: {} compression failed: {}", codec, reason));
}

core::Result<void> pack_gzip(std::string_view records, int level, std::string& out) {
  z_stream stream{};
  const int started =
      deflateInit2(&stream, level, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY);
  if (started != Z_OK) return cannot_pack("gzip", zError(started));
  const std::unique_ptr<z_stream, decltype(&deflateEnd)> guard(&stream, deflateEnd);
  const std::size_t at = out.size();
  out.resize(at + deflateBound(&stream, records.size()));
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(records.data()));
  stream.avail_in = static_cast<uInt>(records.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data() + at);
  stream.avail_out = static_cast<uInt>(out.size() - at);
  const int result = deflate(&stream, Z_FINISH);
  if (result != Z_STREAM_END) return cannot_pack("gzip", zError(result));
  out.resize(at + stream.total_out);
  return {};
}

core::Result<void> pack_snappy(std::string_view records, std::string& out) {
  out.append(kSnappyStreamHeader);
  do {
    const std::string_view block = records.substr(0, kSnappyBlockSize);
    const std::size_t data_at = out.size() + sizeof(std::int32_t);
    out.resize(data_at + snappy::MaxCompressedLength(block.size()));
    std::size_t size = 0;
    snappy::RawCompress(block.data(), block.size(), out.data() + data_at, &size);
    core::store_be(out.data() + data_at - sizeof(std::int32_t), static_cast<std::int32_t>(size));
    out.resize(data_at + size);
    records.remove_prefix(block.size());
  } while (!records.empty());
  return {};
}

core::Result<void> pack_lz4(std::string_view records, int level, std::string& out) {
  LZ4F_preferences_t options{};
  options.frameInfo.blockSizeID = LZ4F_max64KB;
  options.frameInfo.blockMode = LZ4F_blockIndependent;  // The Java client reads no other mode.
  options.compressionLevel =
      level == kDefaultLz4Level ? 0 : std::clamp(level, LZ4HC_CLEVEL_MIN, LZ4HC_CLEVEL_MAX);
  const std::size_t at = out.size();
  out.resize(at + LZ4F_compressFrameBound(records.size(), &options));
  const std::size_t size = LZ4F_compressFrame(out.data() + at, out.size() - at, records.data(),
                                              records.size(), &options);
  if (LZ4F_isError(size) != 0) return cannot_pack("lz4", LZ4F_getErrorName(size));
  out.resize(at + size);
  return {};
}

core::Result<void> pack_zstd(std::string_view records, int level, std::string& out) {
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(),
                                                                     ZSTD_freeCCtx);
  if (!context) return cannot_pack("zstd", "out of memory");
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, level);
  if (level > kLastSmallWindowLevel) {
    ZSTD_CCtx_setParameter(context.get(), ZSTD_c_windowLog, kMaxZstdWindowLog);
  }
  const std::size_t at = out.size();
  out.resize(at + ZSTD_compressBound(records.size()));
  const std::size_t size = ZSTD_compress2(context.get(), out.data() + at, out.size() - at,
                                          records.data(), records.size());
  if (ZSTD_isError(size) != 0) return cannot_pack("zstd", ZSTD_getErrorName(size));
  out.resize(at + size);
  return {};
}

core::Result<void> pack_records(std::string_view records, int codec, std::optional<int> level,
                                std::string& out) {
  switch (codec) {
    case kGzipCodec: return pack_gzip(records, level.value_or(Z_DEFAULT_COMPRESSION), out);
    case kSnappyCodec: return pack_snappy(records, out);
    case kLz4Codec: return pack_lz4(records, level.value_or(kDefaultLz4Level), out);
    case kZstdCodec: return pack_zstd(records, level.value_or(ZSTD_CLEVEL_DEFAULT), out);
    default:
      return core::fail(core::Errc::invalid,
                        fmt::format("record batch: unknown compression codec {}", codec));
  }
}

}  // namespace

core::Result<std::string> pack_batch(std::string_view plain_batch, int codec,
                                     std::optional<int> level) {
  TRY(const BatchHeader header, peek_batch(plain_batch));
  if (header.is_compressed) {
    return core::fail(core::Errc::invalid, "record batch: it is already compressed");
  }
  plain_batch = plain_batch.substr(0, header.size);
  if (codec == kNoCodec) return std::string(plain_batch);
  std::string out(plain_batch.substr(0, kBatchHeaderSize));
  TRY_VOID(pack_records(plain_batch.substr(kBatchHeaderSize), codec, level, out));
  out.shrink_to_fit();  // The buffer was sized for incompressible data.
  core::store_be(out.data() + kCheckedFrom, static_cast<std::int16_t>(header.attributes | codec));
  core::store_be(out.data() + kLengthAt, static_cast<std::int32_t>(out.size() - kLengthExcludes));
  core::store_be(out.data() + kCrcAt, core::crc32c(std::string_view(out).substr(kCheckedFrom)));
  return out;
}

}  // namespace stream
