#pragma once

#include <string>

namespace support {

/// A certificate that vouches for itself, and its key, as PEM.
struct TlsPair {
  std::string certificate;
  std::string key;
};

/// `names` as OpenSSL writes them: `DNS:localhost,IP:127.0.0.1`.
TlsPair make_tls_pair(const std::string& names);

}  // namespace support
