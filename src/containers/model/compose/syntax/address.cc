#include "containers/model/compose/syntax/address.h"

#include <arpa/inet.h>

#include <array>

namespace container::compose {

bool is_address(const std::string& text) {
  std::array<unsigned char, 16> bytes{};
  return inet_pton(AF_INET, text.c_str(), bytes.data()) == 1 ||
         inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1;
}

}  // namespace container::compose
