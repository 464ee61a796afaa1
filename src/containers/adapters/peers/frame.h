#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "containers/ports/peers.h"

namespace adapters {

// What goes over a connection between nodes: frames, the first of them a hello from each side.
// docs/internals/peers.md has the bytes. Pure, and fuzzed.

enum class FrameKind : std::uint8_t {
  hello = 1,  // PeerHello.
  post = 2,
  question = 3,
  answer = 4,   // To the question of that number.
  failure = 5,  // A core::Error instead of an answer, or instead of a hello.
};

struct FrameHead {
  FrameKind kind = FrameKind::post;
  ports::PeerTopic topic{};
  std::uint64_t number = 0;  // Of a question, drawn by who asks; 0 otherwise.
  std::uint32_t length = 0;  // Of what follows.
  bool operator==(const FrameHead&) const = default;
};

constexpr std::size_t kFrameHeadSize = 16;

/// The head, followed by `payload`.
std::string make_frame(FrameHead head, std::string_view payload);

/// `bytes` are kFrameHeadSize. invalid: this is no frame, or longer than `most`.
core::Result<FrameHead> parse_frame_head(std::string_view bytes, std::size_t most);

/// Why somebody connects.
enum class PeerWish : std::uint8_t {
  talk = 1,   // A member sends posts and questions.
  join = 2,   // Has a token and no certificate.
  renew = 3,  // A member wants a certificate, or what else it lacks; its own may have expired.
};

struct PeerHello {
  std::uint16_t version = 1;  // The newest that it speaks.
  PeerWish wish = PeerWish::talk;
  std::uint8_t lane = 0;          // Which of its connections to this node.
  core::ClusterIdentity cluster;  // Unknown to who joins, as is the rest.
  std::uint64_t generation = 0;   // Rule Q33.
  core::NodeId node{};
  std::string address = {};  // HOST:PORT where it is reached; empty: as the other side knows.
  bool operator==(const PeerHello&) const = default;
};

std::string encode_hello(const PeerHello& hello);

/// What is longer is from a newer version, which only adds. invalid: with the rule that it breaks.
core::Result<PeerHello> parse_hello(std::string_view bytes);

std::string encode_failure(const core::Error& error);

/// A failure that makes no sense is a failure as well.
core::Error parse_failure(std::string_view bytes);

inline constexpr std::size_t kLongestHello = 4096;

}  // namespace adapters
