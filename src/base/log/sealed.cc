#include "base/log/sealed.h"

#include <fmt/format.h>

#include "base/core/encoding/crc32c.h"

namespace cmdlog {
namespace {

constexpr std::size_t kHead = 5;

std::uint32_t checksum(char version, std::string_view body) {
  return core::extend_crc32c(core::crc32c(std::string_view(&version, 1)), body);
}

std::uint32_t stored_checksum(std::string_view bytes) {
  std::uint32_t crc = 0;
  for (std::size_t i = 0; i < 4; ++i) {
    crc |= static_cast<std::uint32_t>(static_cast<unsigned char>(bytes[1 + i])) << (8 * i);
  }
  return crc;
}

}  // namespace

std::string seal(std::uint8_t version, std::string_view body) {
  std::string bytes;
  bytes.reserve(kHead + body.size());
  bytes.push_back(static_cast<char>(version));
  const std::uint32_t crc = checksum(bytes[0], body);
  for (std::size_t i = 0; i < 4; ++i) bytes.push_back(static_cast<char>(crc >> (8 * i)));
  bytes.append(body);
  return bytes;
}

core::Result<std::string_view> unseal(std::uint8_t oldest, std::uint8_t newest,
                                      std::string_view bytes) {
  if (bytes.size() < kHead) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("the data is truncated: {} bytes, but the header alone needs {}",
                                  bytes.size(), kHead));
  }
  const std::string_view body = bytes.substr(kHead);
  const std::uint32_t actual = checksum(bytes[0], body);
  const std::uint32_t stored = stored_checksum(bytes);
  if (actual != stored) {
    return core::fail(
        core::Errc::corrupt,
        fmt::format("checksum mismatch: computed {:08x}, expected {:08x}", actual, stored));
  }
  const auto version = static_cast<std::uint8_t>(bytes[0]);
  if (version < oldest || version > newest) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("unsupported format version {} (this build reads versions {} to "
                                  "{}); run the release that wrote the data",
                                  version, oldest, newest));
  }
  return body;
}

}  // namespace cmdlog
