#include "base/drivers/http/stranger.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace drivers {
namespace {

constexpr std::string_view kMark = "X-Clouduler";

/// `localhost:8420` -> `localhost`, `[::1]:8420` -> `[::1]`.
std::string_view without_port(std::string_view host) {
  const std::size_t colon = host.rfind(':');
  const bool has_port = colon != std::string_view::npos && host.find(']', colon) == host.npos &&
                        (host.starts_with('[') || host.find(':') == colon);
  return has_port ? host.substr(0, colon) : host;
}

bool is_this_machine(std::string_view host) {
  if (core::equal_without_case(host, "localhost") || host == "[::1]") return true;
  // A name may begin like an address: 127.0.0.1.example.com.
  return host.starts_with("127.") && std::all_of(host.begin(), host.end(), [](char c) {
           return c == '.' || (c >= '0' && c <= '9');
         });
}

bool is_change(core::HttpMethod method) {
  return method == core::HttpMethod::post || method == core::HttpMethod::put;
}

}  // namespace

std::string stranger_in(const core::HttpRequest& request, bool is_loopback) {
  const std::string_view host = request.fields.find("Host").value_or("");
  if (is_loopback && !is_this_machine(without_port(host))) {
    return fmt::format(
        "the Host header is '{}', but this loopback listener accepts only 127.0.0.1 or localhost",
        host);
  }
  const auto origin = request.fields.find("Origin");
  if (origin && !core::equal_without_case(*origin, fmt::format("http://{}", host)) &&
      !core::equal_without_case(*origin, fmt::format("https://{}", host))) {
    return fmt::format("cross-origin request from {} is not allowed", *origin);
  }
  // Browsers ask before they let a page send PUT or DELETE elsewhere, and nobody here says yes.
  if (!is_change(request.method) || request.fields.has(kMark)) return "";
  const std::string_view type = request.fields.find("Content-Type").value_or("");
  const std::string_view bare = type.substr(0, type.find_first_of("; "));
  if (core::equal_without_case(bare, "application/json")) return "";
  return "POST and PUT requests require 'Content-Type: application/json'";
}

}  // namespace drivers
