#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/http/http_message.h"
#include "streams/model/request.h"

namespace durable {

/// The head of an event stream over a stream of that type. What is neither text nor JSON is sent in
/// base64, and the head says so.
/// `is_packed`: in gzip.
core::HttpResponse begin_sse(std::string_view content_type, bool is_packed);

/// A comment, which no client sees: something went over the connection.
inline constexpr std::string_view kHeartbeat = ":\n\n";

/// One data event with all records of the slices, at least one: complete by itself, whatever they
/// hold. Its id is the offset after them, so that a browser goes on there by itself.
core::Result<std::string> data_event(std::string_view content_type,
                                     const std::vector<stream::BatchSlice>& slices);

/// Follows every data event, and says where the client stands.
struct Control {
  core::Offset next = 0;
  std::optional<std::uint64_t> cursor;  // None once the stream has ended.
  bool up_to_date = false;
  bool closed = false;  // And everything was sent: the connection ends after this.
  bool operator==(const Control&) const = default;
};
std::string control_event(const Control& control);

}  // namespace durable
