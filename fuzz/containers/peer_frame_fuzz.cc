// What comes from a peer before it is known to be one, and what a node reads of itself: whatever
// the bytes are, they are refused or mean what would be written for them.

#include <algorithm>
#include <cstdint>
#include <string>

#include "base/core/check.h"
#include "containers/adapters/identity/join_token.h"
#include "containers/adapters/identity/node_file.h"
#include "containers/adapters/peers/frame.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes(data, data + size);
  const std::string front = bytes.substr(0, adapters::kFrameHeadSize);
  if (const auto head = adapters::parse_frame_head(front, ports::kLongestPeerMessage)) {
    CHECK(head->length <= ports::kLongestPeerMessage);
    const std::string payload = bytes.substr(adapters::kFrameHeadSize, head->length);
    const std::string frame = adapters::make_frame(*head, payload);
    CHECK(payload.size() < head->length || frame == bytes.substr(0, frame.size()));
  }
  if (const auto hello = adapters::parse_hello(bytes)) {
    CHECK(bytes.starts_with(adapters::encode_hello(*hello)));
  }
  const core::Error error = adapters::parse_failure(bytes);
  CHECK(error.context.size() <= std::max<std::size_t>(size, 64));
  CHECK(adapters::parse_failure(adapters::encode_failure(error)) == error);
  if (const auto token = adapters::parse_join_token(bytes)) {
    CHECK(adapters::parse_join_token(adapters::text_of(*token)) == *token);
  }
  if (const auto content = adapters::decode_node_file(bytes)) {
    CHECK(adapters::decode_node_file(adapters::encode_node_file(*content)) == *content);
  }
  return 0;
}
