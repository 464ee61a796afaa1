#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/adapters/curl/curl_client.h"

namespace adapters::s3 {

/// The client sets the status of an incomplete response to 0.
using Answer = CurlResponse;

enum class Meaning : std::uint8_t {
  done,
  absent,   // There is no such object.
  exists,   // A precondition says so.
  beyond,   // The range begins at or behind the object's end.
  later,    // Nothing happened; it may be tried again.
  unclear,  // It may have happened, or yet happen; it may be tried again.
  skewed,   // The clocks differ too much; the answer's date tells how much.
  full,     // The store has no room. Nothing happened.
  refused,  // Nothing happened, and nothing will until somebody changes something.
};

/// Pure. `code` is that of the error's body, empty if it has none.
Meaning meaning_of(const Answer& answer, std::string_view code);

/// Whether the store rejected the credentials themselves, so that newer ones may be accepted.
/// `is_object_head`: the request was a HEAD of an object, whose errors have no code.
bool rejects_credentials(const Answer& answer, std::string_view code, bool is_object_head);

/// Whether the store exists and refuses this client. A missing bucket is no such refusal.
bool refuses_access(const Answer& answer, Meaning meaning);

/// `bytes 5-9/20` as (5, 9, 20); none if it is anything else.
struct ContentRange {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  std::uint64_t size = 0;
  bool operator==(const ContentRange&) const = default;
};
std::optional<ContentRange> parse_content_range(std::string_view value);

/// Whether a body of `received` bytes is what `length` bytes from `position` are, by the answer's
/// Content-Range.
bool is_whole_range(const ContentRange& range, std::uint64_t position, std::uint64_t length,
                    std::uint64_t received);

}  // namespace adapters::s3
