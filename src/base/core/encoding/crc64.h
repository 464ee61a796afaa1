#pragma once

#include <cstdint>
#include <string_view>

namespace core {

/// CRC-64 (ECMA-182, reflected) of what `crc` is of, followed by `bytes`; 0 is that of nothing.
std::uint64_t extend_crc64(std::uint64_t crc, std::string_view bytes);

}  // namespace core
