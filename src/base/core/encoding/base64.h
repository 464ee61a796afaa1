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

}  // namespace core
