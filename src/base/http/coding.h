#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/bytes.h"
#include "base/http/http_message.h"

namespace http {

/// How the bytes of an answer are coded on their way. Offsets count what is stored, whatever this
/// is.
enum class Coding : std::uint8_t { identity, gzip, zstd };

/// As Content-Encoding and Accept-Encoding have it.
std::string_view name_of(Coding coding);

/// The one of ours that Accept-Encoding likes best; zstd, which costs less, if it likes both.
Coding preferred_coding(const core::HttpFields& fields);

/// Whether gzip is welcome at all: of event streams we have nothing else.
bool takes_gzip(const core::HttpFields& fields);

/// A body that is smaller is sent as it is.
inline constexpr std::size_t kLeastCoded = 1024;

/// Codes one body, piece by piece.
class Encoder {
 public:
  /// `coding` is not identity. `bytes`: what the body has, if that is known.
  explicit Encoder(Coding coding, std::optional<std::uint64_t> bytes = std::nullopt);
  Encoder(Encoder&&) noexcept;
  Encoder& operator=(Encoder&&) noexcept;
  ~Encoder();

  /// What the parts become; perhaps nothing yet. `is_last`: the body ends with them.
  std::vector<core::Bytes> next(const std::vector<core::Bytes>& parts, bool is_last);

 private:
  struct Gzip;
  struct Zstd;
  std::unique_ptr<Gzip> gzip_;
  std::unique_ptr<Zstd> zstd_;
};

/// Makes pieces of gzip that do not depend on what was before them, so that one piece can be sent
/// to all readers of a feed, wherever each of them began: a body is the head, any pieces, the end.
class PiecePacker {
 public:
  PiecePacker();
  PiecePacker(PiecePacker&&) noexcept;
  PiecePacker& operator=(PiecePacker&&) noexcept;
  ~PiecePacker();

  core::Bytes pack(std::string_view text);
  static core::Bytes head();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

/// What the end of such a body says of all its pieces.
class PackedSum {
 public:
  void add(std::string_view text);
  core::Bytes end() const;

 private:
  std::uint32_t crc_ = 0;
  std::uint32_t size_ = 0;
};

}  // namespace http
