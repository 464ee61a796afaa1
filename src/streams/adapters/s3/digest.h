#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/bytes.h"

namespace adapters::s3 {

// The checksums that S3 requests carry, in the forms that they have there.

using Sha256 = std::array<unsigned char, 32>;

Sha256 sha256(std::string_view text);
Sha256 sha256(const std::vector<core::Bytes>& parts);  // Of their concatenation.
Sha256 hmac_sha256(std::string_view key, std::string_view text);

inline std::string_view view_of(const Sha256& digest) {
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

/// As `x-amz-checksum-crc32c` has it: big-endian, in base64.
std::string crc32c_base64(const std::vector<core::Bytes>& parts);

/// The value for `Content-MD5`. Empty if OpenSSL provides no MD5 (FIPS mode).
std::string md5_base64(const std::vector<core::Bytes>& parts);

}  // namespace adapters::s3
