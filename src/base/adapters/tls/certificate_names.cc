#include "base/adapters/tls/certificate_names.h"

#include <openssl/x509v3.h>

#include "base/adapters/tls/openssl.h"

namespace adapters {

bool certificate_has_name(std::string_view pem, const std::string& name) {
  // OpenSSL would take a leading dot as "any subdomain".
  if (name.starts_with('.')) return false;
  const auto certificate = read_x509(pem);
  if (!certificate) return false;
  constexpr int kNotAnAddress = -2;
  const int as_address = X509_check_ip_asc(certificate->get(), name.c_str(), 0);
  if (as_address != kNotAnAddress) return as_address == 1;
  return X509_check_host(certificate->get(), name.data(), name.size(), 0, nullptr) == 1;
}

}  // namespace adapters
