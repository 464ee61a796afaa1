#include "base/drivers/access/url_credential.h"

#include <utility>

#include "base/http/target.h"

namespace drivers {
namespace {

constexpr std::string_view kCredentialParameter = "access_token";

/// Only the literal name counts, so that loggable_target() removes every accepted credential.
std::size_t find_url_credential(std::string_view target) {
  constexpr std::string_view kStart = "access_token=";
  std::size_t at = target.find(kStart, target.find('?'));
  while (at != std::string_view::npos && target[at - 1] != '?' && target[at - 1] != '&') {
    at = target.find(kStart, at + 1);
  }
  return at;
}

ports::HttpResponse without_caching(ports::HttpResponse response) {
  const core::HttpHeaderText original = std::exchange(response.headers, {});
  for (std::string_view rest = original.text(); !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n') + 1);
    if (!core::equal_without_case(line.substr(0, line.find(':')), "Cache-Control")) {
      response.headers.add_lines(line);
    }
    rest.remove_prefix(line.size());
  }
  response.headers.add("Cache-Control", "private, no-store");
  return response;
}

}  // namespace

std::string url_credential(std::string_view target) {
  const std::size_t at = find_url_credential(target);
  if (at == std::string_view::npos) return "";
  const auto query = http::Query::parse(target.substr(at));
  return query ? query->first(kCredentialParameter) : "";
}

std::string loggable_target(std::string_view target) {
  const std::size_t at = find_url_credential(target);
  if (at == std::string_view::npos) return std::string(target);
  return std::string(target.substr(0, at + kCredentialParameter.size())) + "=...";
}

void UncachedExchange::respond(ports::HttpResponse response) {
  PassingExchange::respond(without_caching(std::move(response)));
}

void UncachedExchange::begin(ports::HttpResponse head) {
  PassingExchange::begin(without_caching(std::move(head)));
}

}  // namespace drivers
