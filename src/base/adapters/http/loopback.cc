#include "base/adapters/http/loopback.h"

#include <boost/asio/ip/address.hpp>
#include <string>

namespace adapters {

bool is_loopback_host(std::string_view host) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(std::string(host), error);
  return error ? host == "localhost" : address.is_loopback();
}

}  // namespace adapters
