#pragma once

#include <zlib.h>

#include <string>
#include <string_view>

#include "base/core/check.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/model/record/record_batch.h"

namespace stream {

inline std::string gzip(const std::string& text) {
  z_stream stream{};
  CHECK(deflateInit2(&stream, 6, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string out(text.size() + 1000, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  CHECK(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  out.resize(out.size() - stream.avail_out);
  deflateEnd(&stream);
  return out;
}

/// The batch with `records` in place of its own, said to be packed by that codec.
inline std::string with_records(const std::string& batch, int codec, const std::string& records) {
  std::string out = batch.substr(0, kBatchHeaderSize) + records;
  core::store_be(out.data() + 8, static_cast<std::int32_t>(out.size() - 12));
  core::store_be(out.data() + 21, static_cast<std::int16_t>(codec));
  core::store_be(out.data() + 17, core::crc32c(std::string_view(out).substr(21)));
  return out;
}

/// As a producer with `compression.type=gzip` would have sent it.
inline std::string gzipped(const std::string& batch) {
  return with_records(batch, 1, gzip(batch.substr(kBatchHeaderSize)));
}

}  // namespace stream
