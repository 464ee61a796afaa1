#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace core {

/// The two alphabets of RFC 4648. That for URLs is good in file names and shells as well.
enum class Base64 : std::uint8_t { standard, url };

/// Appends `bytes`, padded.
void append_base64(std::string_view bytes, std::string& out, Base64 alphabet = Base64::standard);

/// Of padded text. None: it is not that.
std::optional<std::string> decode_base64(std::string_view text, Base64 alphabet = Base64::standard);

inline std::string to_base64(std::string_view bytes) {
  std::string text;
  append_base64(bytes, text);
  return text;
}

/// The encoding of the parts of a JWT.
inline auto decode_unpadded_base64url(std::string_view text) {
  std::string padded(text);
  padded.append((4 - text.size() % 4) % 4, '=');
  return decode_base64(padded, Base64::url);
}

}  // namespace core
