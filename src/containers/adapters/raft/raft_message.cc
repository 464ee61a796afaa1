#include "containers/adapters/raft/raft_message.h"

#include <fmt/format.h>

#include "base/core/encoding/codec.h"
#include "base/core/encoding/fixed.h"

namespace adapters {
namespace {

using core::Errc;

constexpr char kVersion = 1;
constexpr std::uint64_t kMostServers = 1000;
constexpr std::size_t kAlignment = 8;  // Of entries in the library's files.

template <class T>
std::string with_version(const T& value) {
  return kVersion + core::encoded(value);
}

template <class T>
core::Result<T> without_version(std::string_view bytes, const char* what) {
  if (bytes.empty() || bytes.front() != kVersion) {
    return core::fail(
        Errc::invalid,
        fmt::format("received {} of version {}, but this release supports only version {}", what,
                    bytes.empty() ? 0 : int{static_cast<unsigned char>(bytes.front())},
                    int{kVersion}));
  }
  auto value = core::decoded<T>(bytes.substr(1));
  if (!value) value.error().context = fmt::format("{}: {}", what, value.error().context);
  return value;
}

/// Whether the library can read these bytes as a configuration: it trusts what it gets.
bool is_configuration(std::string_view bytes) {
  core::ByteReader in(bytes);
  const auto format = in.le<std::uint8_t>();
  const auto servers = in.le<std::uint64_t>();
  if (format != 1 || servers == 0 || servers > kMostServers) return false;
  for (std::uint64_t i = 0; i < servers; ++i) {
    if (in.le<std::uint64_t>() == 0) return false;
    const std::size_t length = bytes.substr(in.position()).find('\0');
    if (length == std::string_view::npos) return false;
    in.bytes(length + 1);
    if (in.le<std::uint8_t>() > 2 || !in.ok()) return false;
  }
  return true;
}

core::Result<void> check(const AppendEntries& append) {
  std::uint64_t term = append.previous_term;
  for (const RaftEntry& entry : append.entries) {
    const bool is_known = entry.kind >= 1 && entry.kind <= kRaftConfiguration &&
                          !entry.data.empty() && entry.data.size() % kAlignment == 0;
    if (!is_known || entry.term < term || entry.term > append.term) {
      return core::fail(
          Errc::corrupt,
          fmt::format("invalid Raft entry (kind {}, term {}, {} bytes) in a message of term {}",
                      entry.kind, entry.term, entry.data.size(), append.term));
    }
    if (entry.kind == kRaftConfiguration && !is_configuration(entry.data)) {
      return core::fail(Errc::corrupt, "malformed Raft configuration entry");
    }
    term = entry.term;
  }
  return {};
}

}  // namespace

std::string encode_raft_message(const RaftMessage& message) {
  return with_version(message);
}

std::string encode_snapshot_piece(const SnapshotPiece& piece) {
  return with_version(piece);
}

core::Result<RaftMessage> decode_raft_message(std::string_view bytes) {
  TRY(RaftMessage message, without_version<RaftMessage>(bytes, "a Raft message"));
  const std::uint64_t term = std::visit([](const auto& held) { return held.term; }, message);
  if (term == 0) return core::fail(Errc::corrupt, "received a Raft message without a term");
  if (const auto* append = std::get_if<AppendEntries>(&message)) TRY_VOID(check(*append));
  return message;
}

core::Result<SnapshotPiece> decode_snapshot_piece(std::string_view bytes) {
  TRY(SnapshotPiece piece, without_version<SnapshotPiece>(bytes, "a snapshot chunk"));
  const SnapshotHead& head = piece.head;
  bool is_whole = head.term > 0 && head.last_index > 0 && head.last_term > 0 &&
                  head.last_term <= head.term && head.configuration_index > 0 &&
                  head.configuration_index <= head.last_index && !head.servers.empty() &&
                  head.servers.size() <= kMostServers;
  for (const RaftServer& server : head.servers) {
    is_whole = is_whole && server.id > 0 && server.role <= 2;
  }
  const bool fits = head.size > 0 && head.size <= kLongestSnapshot && !piece.bytes.empty() &&
                    piece.position <= head.size && piece.bytes.size() <= head.size - piece.position;
  if (!is_whole || !fits) {
    return core::fail(
        Errc::corrupt,
        fmt::format(
            "invalid snapshot chunk: {} bytes at offset {} of a snapshot of {} bytes at entry {}",
            piece.bytes.size(), piece.position, head.size, head.last_index));
  }
  return piece;
}

// Version, number of bytes that only fill it up, payloads, those bytes.

std::string encode_batch(const std::vector<std::string>& payloads) {
  std::string bytes{kVersion, 0};
  bytes += core::encoded(payloads);
  const std::size_t filling = (kAlignment - bytes.size() % kAlignment) % kAlignment;
  bytes[1] = static_cast<char>(filling);
  bytes.append(filling, '\0');
  return bytes;
}

core::Result<std::vector<std::string>> decode_batch(std::string_view bytes) {
  if (bytes.size() < kAlignment || bytes.size() % kAlignment != 0 || bytes[0] != kVersion ||
      static_cast<unsigned char>(bytes[1]) >= kAlignment) {
    return core::fail(Errc::invalid,
                      "the command log batch is malformed or has an unsupported version");
  }
  return core::decoded<std::vector<std::string>>(
      bytes.substr(2, bytes.size() - 2 - static_cast<std::size_t>(bytes[1])));
}

}  // namespace adapters
