#pragma once

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace adapters {

// Owners of OpenSSL's objects, and PEM to and from them.

struct FreeOpenssl {
  void operator()(BIO* bio) const { BIO_free_all(bio); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(X509_STORE* store) const { X509_STORE_free(store); }
  void operator()(X509_STORE_CTX* context) const { X509_STORE_CTX_free(context); }
};
template <class T>
using OpensslPtr = std::unique_ptr<T, FreeOpenssl>;

/// invalid: the bytes hold none.
core::Result<OpensslPtr<EVP_PKEY>> read_private_key(std::string_view pem);
core::Result<OpensslPtr<X509>> read_x509(std::string_view pem);

std::string pem_of(X509* certificate);

/// Of its public key, as fingerprint_of(public_key_of(...)).
std::string key_fingerprint(X509* certificate);

inline int no_password(char* /*buffer*/, int /*size*/, int /*writes*/, void* /*data*/) {
  return -1;
}

}  // namespace adapters
