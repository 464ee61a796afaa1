#include "base/adapters/tls/certificate_names.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace adapters {
namespace {

bool matches_address_or_name(X509* certificate, const std::string& name) {
  constexpr int kNotAnAddress = -2;
  const int as_address = X509_check_ip_asc(certificate, name.c_str(), 0);
  if (as_address != kNotAnAddress) return as_address == 1;
  return X509_check_host(certificate, name.data(), name.size(), 0, nullptr) == 1;
}

}  // namespace

bool certificate_has_name(std::string_view pem, const std::string& name) {
  // OpenSSL would take a leading dot as "any subdomain".
  if (name.starts_with('.')) return false;
  BIO* const text = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  X509* const certificate =
      text == nullptr ? nullptr : PEM_read_bio_X509(text, nullptr, nullptr, nullptr);
  const bool matches = certificate != nullptr && matches_address_or_name(certificate, name);
  X509_free(certificate);
  BIO_free(text);
  ERR_clear_error();
  return matches;
}

}  // namespace adapters
