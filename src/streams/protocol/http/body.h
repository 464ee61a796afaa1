#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/request.h"
#include "streams/protocol/http/json_messages.h"

namespace durable {

/// A body may have so many bytes. Framed it grows, most of all a JSON array of one-digit numbers:
/// from two bytes a message to twelve. It must stay one record batch: stream::kMaxBatchSize.
inline constexpr std::size_t kLargestBody = std::size_t{128} << 20;

/// Turns request bodies into batches. Holds working memory: one for each network thread.
class BodyFramer {
 public:
  /// The batch of a body of that type: the messages of a JSON one, without the white space between
  /// their tokens and otherwise byte for byte, else one record. An empty body,
  /// and the JSON body `[]`, give a batch without records.
  ///
  /// invalid: the body is not JSON though its type says so. limit: it is larger than kLargestBody.
  core::Result<stream::FramedBatch> frame(std::string_view content_type, std::string_view body,
                                          core::WallMs at);

 private:
  core::Result<void> drop_white_space(std::string_view body);

  JsonSplitter splitter_;
  std::vector<std::string_view> values_;
  std::string compact_;
};

/// The body that a read of these slices answers: the bytes, or a JSON array of the messages.
core::Result<std::vector<core::Bytes>> join_body(std::string_view content_type,
                                                 const std::vector<stream::BatchSlice>& slices);

/// The same body piece by piece: the pieces of all calls together are the body of all the slices.
class BodyPieces {
 public:
  explicit BodyPieces(std::string_view content_type);

  /// `is_last`: nothing comes after these slices.
  core::Result<std::vector<core::Bytes>> next(const std::vector<stream::BatchSlice>& slices,
                                              bool is_last);

 private:
  bool json_;
  bool has_begun_ = false;
  bool has_values_ = false;
};

}  // namespace durable
