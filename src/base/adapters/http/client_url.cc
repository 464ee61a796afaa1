#include <fmt/format.h>

#include <algorithm>

#include "base/adapters/http/client.h"
#include "base/core/encoding/number.h"
#include "base/core/url.h"

namespace adapters {

core::Result<HttpUrl> parse_http_url(std::string_view text) {
  const std::size_t query = std::min(text.find('?'), text.size());
  const auto refuse = [&](const char* why) {
    // The query can contain a credential.
    return core::fail(core::Errc::invalid,
                      fmt::format("the URL '{}' {}", text.substr(0, query), why));
  };
  const core::UrlParts parts = core::split_url(text.substr(0, query));
  const bool is_secure = parts.scheme == "https";
  if (!is_secure && parts.scheme != "http") return refuse("must begin with http:// or https://");
  if (parts.user) return refuse("must not contain a user name");
  const core::AddressParts address = core::split_address(parts.address);
  if (address.host.starts_with('[')) return refuse("has no closing ] after the IPv6 address");
  if (address.host.empty()) return refuse("has no host");
  const bool is_ambiguous = parts.address.starts_with('[')
                                ? address.port && parts.address.find("]:") == std::string_view::npos
                                : address.host.find(':') != std::string_view::npos;
  if (is_ambiguous) return refuse("must have one colon between the host and the port");
  const std::string_view port = address.port.value_or(is_secure ? "443" : "80");
  if (core::parse_number<std::uint16_t>(port).value_or(0) == 0) {
    return refuse("must have a port between 1 and 65535");
  }
  return HttpUrl{
      .host = std::string(address.host),
      .port = std::string(port),
      .target = std::string(parts.path.empty() ? "/" : parts.path).append(text.substr(query)),
      .is_secure = is_secure};
}

}  // namespace adapters
