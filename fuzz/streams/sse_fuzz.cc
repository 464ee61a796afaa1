// Event streams as the client takes them apart. However they are cut, the same events come out; an
// event that is framed again is the same one; what the server sends in base64 comes back.

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/check.h"
#include "base/core/encoding/base64.h"
#include "streams/cli/sse.h"

namespace {

std::vector<app::SseEvent> parse(std::string_view text, std::size_t step) {
  app::SseParser parser;
  std::vector<app::SseEvent> events;
  for (; !text.empty(); text.remove_prefix(std::min(step, text.size()))) {
    for (app::SseEvent& event : parser.feed(text.substr(0, step))) {
      events.push_back(std::move(event));
    }
  }
  return events;
}

/// Lines end with both, so that a carriage return which belongs to the data stays.
std::string framed(const app::SseEvent& event) {
  std::string text = "event: " + event.type + "\r\n";
  std::string_view rest = event.data;
  for (;;) {
    const auto end = rest.find('\n');
    text += "data: " + std::string(rest.substr(0, end)) + "\r\n";
    if (end == std::string_view::npos) return text + "\r\n";
    rest.remove_prefix(end + 1);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string input(reinterpret_cast<const char*>(data), size);
  const auto whole = parse(input, size);
  CHECK(parse(input, 1 + data[0] % 16u) == whole);
  for (const app::SseEvent& event : whole) {
    CHECK(parse(framed(event), 3) == std::vector<app::SseEvent>{event});
  }
  (void)core::decode_base64(input);
  std::string text;
  core::append_base64(input, text);
  CHECK(core::decode_base64(text) == input);
  return 0;
}
