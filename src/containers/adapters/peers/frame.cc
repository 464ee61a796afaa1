#include "containers/adapters/peers/frame.h"

#include <fmt/format.h>

#include <array>

#include "base/core/check.h"
#include "base/core/encoding/fixed.h"

namespace adapters {

using core::Errc;

namespace {

constexpr std::string_view kPeerMagic = "CLDRPEER";
constexpr std::size_t kLongestAddress = 300;

// The numbers that errors have between nodes; never change their meaning.
constexpr std::array kErrors{Errc::unavailable, Errc::unknown,  Errc::not_found, Errc::conflict,
                             Errc::fenced,      Errc::invalid,  Errc::corrupt,   Errc::limit,
                             Errc::full,        Errc::elsewhere};

}  // namespace

std::string make_frame(FrameHead head, std::string_view payload) {
  CHECK(payload.size() <= ports::kLongestPeerMessage);
  std::string frame;
  frame.reserve(kFrameHeadSize + payload.size());
  core::put_le(frame, static_cast<std::uint32_t>(payload.size()));
  core::put_le(frame, static_cast<std::uint8_t>(head.kind));
  core::put_le(frame, static_cast<std::uint8_t>(head.topic));
  core::put_le(frame, std::uint16_t{0});
  core::put_le(frame, head.number);
  frame += payload;
  return frame;
}

core::Result<FrameHead> parse_frame_head(std::string_view bytes, std::size_t most) {
  core::ByteReader in(bytes);
  FrameHead head;
  head.length = in.le<std::uint32_t>();
  const auto kind = in.le<std::uint8_t>();
  head.kind = FrameKind{kind};
  head.topic = ports::PeerTopic{in.le<std::uint8_t>()};
  const auto reserved = in.le<std::uint16_t>();
  head.number = in.le<std::uint64_t>();
  if (!in.at_end() || reserved != 0 || kind < 1 || kind > 5) {
    return core::fail(Errc::invalid, "the peer sent a malformed frame");
  }
  if (head.length > most) {
    return core::fail(Errc::invalid,
                      fmt::format("the peer announced a frame of {} bytes; the maximum is {}",
                                  head.length, most));
  }
  return head;
}

std::string encode_hello(const PeerHello& hello) {
  std::string bytes(kPeerMagic);
  core::put_le(bytes, hello.version);
  core::put_le(bytes, static_cast<std::uint8_t>(hello.wish));
  core::put_le(bytes, hello.lane);
  core::put_le(bytes, hello.cluster.high);
  core::put_le(bytes, hello.cluster.low);
  core::put_le(bytes, hello.generation);
  core::put_le(bytes, static_cast<std::uint32_t>(core::raw(hello.node)));
  if (hello.address.empty() || hello.address.size() > kLongestAddress) return bytes;
  core::put_le(bytes, static_cast<std::uint16_t>(hello.address.size()));
  bytes += hello.address;
  return bytes;
}

core::Result<PeerHello> parse_hello(std::string_view bytes) {
  if (!bytes.starts_with(kPeerMagic)) {
    return core::fail(Errc::invalid, "the peer did not send a Clouduler handshake");
  }
  core::ByteReader in(bytes.substr(kPeerMagic.size()));
  PeerHello hello;
  hello.version = in.le<std::uint16_t>();
  const auto wish = in.le<std::uint8_t>();
  hello.wish = PeerWish{wish};
  hello.lane = in.le<std::uint8_t>();
  hello.cluster.high = in.le<std::uint64_t>();
  hello.cluster.low = in.le<std::uint64_t>();
  hello.generation = in.le<std::uint64_t>();
  hello.node = core::NodeId{in.le<std::uint32_t>()};
  if (!in.ok() || hello.version == 0 || wish < 1 || wish > 3) {
    return core::fail(Errc::invalid,
                      "the peer's handshake is malformed or from an unsupported release");
  }
  // Earlier builds end here.
  if (in.left() < sizeof(std::uint16_t)) return hello;
  const auto length = in.le<std::uint16_t>();
  if (length <= kLongestAddress && length <= in.left()) hello.address = in.bytes(length);
  return hello;
}

std::string encode_failure(const core::Error& error) {
  std::string bytes;
  std::uint8_t number = 0;
  while (kErrors[number] != error.code) number += 1;
  core::put_le(bytes, number);
  bytes += error.context;
  return bytes;
}

core::Error parse_failure(std::string_view bytes) {
  core::ByteReader in(bytes);
  const auto number = in.le<std::uint8_t>();
  if (!in.ok() || number >= kErrors.size()) {
    return {Errc::unknown, "the peer returned an error code that this release does not know"};
  }
  return {kErrors[number], std::string(in.bytes(in.left()))};
}

}  // namespace adapters
