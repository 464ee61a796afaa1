#include "base/core/encoding/crc64.h"

#include <isa-l/crc64.h>

namespace core {

std::uint64_t extend_crc64(std::uint64_t crc, std::string_view bytes) {
  return crc64_ecma_refl(crc, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
}

}  // namespace core
