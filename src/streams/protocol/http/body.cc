#include "streams/protocol/http/body.h"

#include <fmt/format.h>
#include <simdjson.h>

#include "streams/model/content_type.h"
#include "streams/model/record/gather.h"

namespace durable {
namespace {

/// A record of one byte at an index below 2^27: its length, attributes, timestamp, index in four
/// bytes, key, the value's length, the value, headers; one byte is spare.
constexpr std::size_t kDensestMessage = 2;  // `1,`
constexpr std::size_t kItsRecord = 12;
constexpr std::size_t kHeadersOfIt = 1 << 20;  // A request's head is far smaller.
static_assert(kLargestBody / kDensestMessage < std::size_t{1} << 27);
static_assert(kLargestBody / kDensestMessage * kItsRecord + kHeadersOfIt < stream::kMaxBatchSize);

constexpr std::size_t kKeptText = 1 << 20;
constexpr std::size_t kKeptValues = 256 << 10;  // A huge body must not keep its memory for ever.

}  // namespace

core::Result<stream::FramedBatch> BodyFramer::frame(std::string_view content_type,
                                                    std::string_view body, core::WallMs at) {
  values_.clear();
  if (body.empty()) return stream::FramedBatch{};
  if (body.size() > kLargestBody) {
    return core::fail(core::Errc::limit,
                      fmt::format("the request body exceeds the limit of {} bytes", kLargestBody));
  }
  if (stream::is_json(content_type)) {
    TRY_VOID(splitter_.split(body, values_));
    TRY_VOID(drop_white_space(body));
  } else {
    values_.push_back(body);
  }
  stream::FramedBatch framed = stream::frame_batch(values_, at);
  if (values_.capacity() > kKeptValues) values_ = {};
  if (compact_.capacity() > kKeptText) compact_ = {};
  return framed;
}

/// `body` is JSON: what it was split into stands without white space between tokens after this.
/// Not before it was judged: without the space between them, `1 2` would be one number.
core::Result<void> BodyFramer::drop_white_space(std::string_view body) {
  compact_.resize(body.size() + simdjson::SIMDJSON_PADDING);
  std::size_t size = 0;
  const auto error = simdjson::minify(body.data(), body.size(), compact_.data(), size);
  if (error != simdjson::SUCCESS) {
    return core::fail(core::Errc::invalid,
                      fmt::format("the body is not JSON: {}", simdjson::error_message(error)));
  }
  if (size == body.size()) return {};
  return splitter_.split(std::string_view(compact_).substr(0, size), values_);
}

core::Result<std::vector<core::Bytes>> join_body(std::string_view content_type,
                                                 const std::vector<stream::BatchSlice>& slices) {
  return BodyPieces(content_type).next(slices, true);
}

BodyPieces::BodyPieces(std::string_view content_type) : json_(stream::is_json(content_type)) {}

core::Result<std::vector<core::Bytes>> BodyPieces::next(
    const std::vector<stream::BatchSlice>& slices, bool is_last) {
  stream::ValueGather gather(json_ ? stream::Join::commas : stream::Join::raw);
  if (json_ && !has_begun_) gather.add_text("[");
  has_begun_ = true;
  if (has_values_) gather.go_on();
  for (const stream::BatchSlice& slice : slices) TRY_VOID(gather.add(slice));
  has_values_ = has_values_ || gather.values() > 0;
  if (json_ && is_last) gather.add_text("]");
  return gather.finish();
}

}  // namespace durable
