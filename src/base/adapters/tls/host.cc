#include "base/adapters/tls/host.h"

#include <openssl/x509v3.h>

#include <boost/asio/ip/address.hpp>

#include "base/core/check.h"

namespace adapters {

void expect_host(SSL* connection, const std::string& host) {
  boost::system::error_code error;
  boost::asio::ip::make_address(host, error);
  if (!error) {
    CHECK(X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(connection), host.c_str()) == 1);
    return;
  }
  CHECK(SSL_set1_host(connection, host.c_str()) == 1);
  SSL_set_tlsext_host_name(connection, host.c_str());
}

}  // namespace adapters
