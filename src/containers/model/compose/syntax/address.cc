#include "containers/model/compose/syntax/address.h"

#include <arpa/inet.h>

#include <array>

#include "base/core/encoding/number.h"

namespace container::compose {

bool is_address(const std::string& text) {
  std::array<unsigned char, 16> bytes{};
  return inet_pton(AF_INET, text.c_str(), bytes.data()) == 1 ||
         inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1;
}

bool is_address_or_range(std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::string address(text.substr(0, slash));
  if (address.contains('\0') || !is_address(address)) return false;
  if (slash == std::string_view::npos) return true;
  const auto prefix = core::parse_number<std::uint8_t>(text.substr(slash + 1));
  return prefix && *prefix <= (address.contains(':') ? 128 : 32);
}

}  // namespace container::compose
