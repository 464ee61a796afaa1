#include "base/cli/quantity.h"

#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <cctype>
#include <limits>
#include <optional>

#include "base/adapters/http/loopback.h"
#include "base/core/encoding/ascii.h"
#include "base/core/encoding/number.h"
#include "base/core/encoding/size_unit.h"
#include "base/core/url.h"

namespace app {
namespace {

using core::Errc;
using core::fail;

core::Result<std::uint16_t> parse_port(std::string_view text) {
  const auto port = core::parse_number<std::uint64_t>(text);
  if (!port || *port > std::numeric_limits<std::uint16_t>::max()) {
    return fail(Errc::invalid, "the port must be a number from 0 to 65535");
  }
  return static_cast<std::uint16_t>(*port);
}

std::string join_port(const std::string& host, std::uint16_t port) {
  const bool v6 = host.find(':') != std::string::npos;
  return (v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

}  // namespace

core::Result<std::uint64_t> parse_count(std::string_view text) {
  const auto value = core::parse_number<std::uint64_t>(text);
  if (!value) return fail(Errc::invalid, "must be a whole number");
  return *value;
}

core::Result<std::uint64_t> parse_bytes(std::string_view text) {
  const auto rule = "must be a number of bytes such as 4096, 64k, 10MiB or 2G";
  const auto unit_at =
      std::find_if(text.begin(), text.end(), [](unsigned char c) { return std::isdigit(c) == 0; }) -
      text.begin();
  const auto value =
      core::parse_number<std::uint64_t>(text.substr(0, static_cast<std::size_t>(unit_at)));
  const auto shift = core::size_unit_shift(text.substr(static_cast<std::size_t>(unit_at)));
  if (!value || !shift || *value > (std::numeric_limits<std::uint64_t>::max() >> *shift)) {
    return fail(Errc::invalid, rule);
  }
  return *value << *shift;
}

core::Result<bool> parse_switch(std::string_view text) {
  const std::string word = core::lower_case(text);
  if (word == "1" || word == "true" || word == "yes" || word == "on") return true;
  if (word == "0" || word == "false" || word == "no" || word == "off") return false;
  return fail(Errc::invalid, "must be true or false");
}

bool HostPort::is_loopback() const {
  return adapters::is_loopback_host(host);
}

std::string HostPort::text() const {
  return join_port(host, port);
}

core::Result<HostPort> parse_listener(std::string_view text) {
  const auto [host, port_text] = core::split_address(text);
  if (host.empty() || port_text.value_or("").empty()) {
    return fail(Errc::invalid, "must be ADDRESS:PORT such as 127.0.0.1:4437 or [::1]:4437");
  }
  TRY(const auto port, parse_port(port_text.value_or("")));
  boost::system::error_code error;
  boost::asio::ip::make_address(std::string(host), error);
  if (error && host != "localhost") {
    return fail(Errc::invalid, "the host must be an IP address or localhost");
  }
  return HostPort{std::string(host), port};
}

std::string HttpUrl::authority() const {
  return join_port(host, port);
}
std::string HttpUrl::text() const {
  if (!ssh.empty()) return ssh;
  return (is_secure ? "https://" : "http://") + authority() + path;
}

core::Result<HttpUrl> parse_http_url(std::string_view text) {
  const auto rule = "must be a URL of the form http://HOST:PORT or https://HOST:PORT";
  const core::UrlParts parts = core::split_url(text);
  const std::string scheme = core::lower_case(parts.scheme);
  if (scheme != "http" && scheme != "https") return fail(Errc::invalid, rule);
  std::string_view path = parts.path;
  while (path.ends_with('/')) path.remove_suffix(1);
  const auto [host, port_text] = core::split_address(parts.address);
  const auto is_odd = [](unsigned char c) {
    return std::isspace(c) != 0 || std::iscntrl(c) != 0 || c == '?' || c == '#' || c == '@';
  };
  if (host.empty() || std::any_of(text.begin(), text.end(), is_odd)) {
    return fail(Errc::invalid, rule);
  }
  HttpUrl url{.host = std::string(host), .path = std::string(path)};
  url.is_secure = scheme == "https";
  if (url.is_secure) url.port = 443;
  if (!port_text.value_or("").empty()) {
    TRY(url.port, parse_port(port_text.value_or("")));
    if (url.port == 0) return fail(Errc::invalid, "the port must not be 0");
  }
  return url;
}

core::Result<HttpUrls> parse_http_urls(std::string_view text) {
  HttpUrls urls;
  for (;;) {
    const auto comma = text.find(',');
    TRY(auto url, parse_http_url(text.substr(0, comma)));
    urls.push_back(std::move(url));
    if (comma == std::string_view::npos) return urls;
    text.remove_prefix(comma + 1);
  }
}

}  // namespace app
