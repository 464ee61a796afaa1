#include "streams/adapters/s3/place.h"

#include <fmt/format.h>

#include <optional>

#include "base/core/encoding/ascii.h"
#include "base/core/encoding/percent.h"
#include "base/core/url.h"
#include "streams/ports/object_name.h"

namespace adapters::s3 {
namespace {

using core::Errc;
using core::fail;

constexpr std::string_view kScheme = "s3://";
// A store takes names of 1024 bytes, and ours are up to 512.
constexpr std::size_t kLongestPrefix = 256;
constexpr std::size_t kMaxProfileBytes = 128;

bool is_bucket_name(std::string_view name) {
  if (name.size() < 3 || name.size() > 63) return false;
  for (const char c : name) {
    const bool is_plain = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
    if (!is_plain) return false;
  }
  return name.front() != '.' && name.front() != '-' && name.back() != '.' && name.back() != '-';
}

bool is_endpoint(std::string_view url) {
  const core::UrlParts parts = core::split_url(url);
  return (parts.scheme == "http" || parts.scheme == "https") && !parts.address.empty() &&
         parts.path.empty() && url.find_first_of("?#@ \t\r\n") == std::string_view::npos;
}

core::Result<void> set_option(Place& place, std::string_view name, const std::string& value) {
  if (name == "region") {
    for (const char c : value) {
      const bool is_plain =
          (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-';
      if (!is_plain) {
        return fail(Errc::invalid, "region= may contain only letters, digits and dashes");
      }
    }
    place.region = value;
  } else if (name == "endpoint") {
    place.endpoint = value;
    while (place.endpoint.ends_with('/')) place.endpoint.pop_back();
    if (!is_endpoint(place.endpoint)) {
      return fail(Errc::invalid, "endpoint= must be http://HOST:PORT or https://HOST:PORT");
    }
  } else if (name == "path-style") {
    if (value != "true" && value != "false") {
      return fail(Errc::invalid, "path-style= must be true or false");
    }
    place.is_path_style = value == "true";
    place.is_virtual_hosted = value == "false";
  } else if (name == "profile") {
    if (value.empty() || value.size() > kMaxProfileBytes || core::has_controls(value)) {
      return fail(Errc::invalid,
                  fmt::format("profile= must be a name of 1 to {} characters", kMaxProfileBytes));
    }
    place.profile = value;
  } else {
    return fail(Errc::invalid,
                "the only supported options are region=, endpoint=, path-style= and profile=");
  }
  return {};
}

core::Result<void> set_options(Place& place, std::string_view query) {
  while (!query.empty()) {
    const std::size_t end = query.find('&');
    const std::string_view option = query.substr(0, end);
    query = end == std::string_view::npos ? std::string_view() : query.substr(end + 1);
    const std::size_t equals = option.find('=');
    if (equals == std::string_view::npos) {
      return fail(Errc::invalid, "each option must have the form name=value");
    }
    const auto value = core::percent_decode(option.substr(equals + 1));
    if (!value) return fail(Errc::invalid, "a % must be followed by two hexadecimal digits");
    TRY_VOID(set_option(place, option.substr(0, equals), *value));
  }
  return {};
}

}  // namespace

core::Result<Place> parse_place(std::string_view url) {
  if (!url.starts_with(kScheme)) return fail(Errc::invalid, "must be s3://BUCKET");
  url.remove_prefix(kScheme.size());
  const std::size_t question = url.find('?');
  const std::string_view where = url.substr(0, question);
  if (url.find('@') != std::string_view::npos) {
    return fail(Errc::invalid,
                "the URL must not contain credentials; set AWS_ACCESS_KEY_ID and "
                "AWS_SECRET_ACCESS_KEY, or use ~/.aws/credentials");
  }
  const std::size_t slash = where.find('/');
  Place place;
  place.bucket = where.substr(0, slash);
  if (!is_bucket_name(place.bucket)) {
    return fail(Errc::invalid,
                "the bucket name must be 3 to 63 lower-case letters, digits, dots or dashes");
  }
  if (slash != std::string_view::npos) place.prefix = where.substr(slash + 1);
  while (place.prefix.ends_with('/')) place.prefix.pop_back();
  if (!place.prefix.empty()) {
    if (place.prefix.size() > kLongestPrefix || !ports::check_object_name(place.prefix)) {
      return fail(Errc::invalid,
                  fmt::format("the prefix must be at most {} characters from [A-Za-z0-9._/-], and "
                              "no path segment may be empty, '.' or '..'",
                              kLongestPrefix));
    }
    place.prefix += '/';
  }
  if (question != std::string_view::npos) TRY_VOID(set_options(place, url.substr(question + 1)));
  return place;
}

std::string text_of(const Place& place) {
  std::string text = "s3://" + place.bucket;
  if (!place.prefix.empty()) text += "/" + place.prefix.substr(0, place.prefix.size() - 1);
  char before = '?';
  const auto add = [&](std::string_view name, std::string_view value) {
    if (value.empty()) return;
    text += fmt::format("{}{}={}", before, name, value);
    before = '&';
  };
  add("region", place.region);
  add("endpoint", place.endpoint);
  add("path-style", place.is_path_style ? "true" : "");
  add("path-style", place.is_virtual_hosted ? "false" : "");
  add("profile", core::percent_encode(place.profile));
  return text;
}

bool uses_path_style(const Place& place) {
  const std::string host = host_of(place.endpoint);
  const bool is_ip_address =
      host.starts_with('[') || host.find_first_not_of("0123456789.:") == std::string::npos;
  if (place.is_path_style || is_ip_address) return true;
  return !place.is_virtual_hosted && place.endpoint.starts_with("https://") &&
         place.bucket.find('.') != std::string::npos;
}

std::string aws_endpoint(std::string_view service, std::string_view region) {
  constexpr std::pair<std::string_view, std::string_view> kPartitions[] = {
      {"cn-", "amazonaws.com.cn"},    {"eusc-", "amazonaws.eu"},
      {"us-iso-", "c2s.ic.gov"},      {"us-isob-", "sc2s.sgov.gov"},
      {"eu-isoe-", "cloud.adc-e.uk"}, {"us-isof-", "csp.hci.ic.gov"}};
  std::string_view domain = "amazonaws.com";
  for (const auto& [prefix, own] : kPartitions) {
    if (region.starts_with(prefix)) domain = own;
  }
  return fmt::format("https://{}.{}.{}", service, region, domain);
}

std::string host_of(std::string_view endpoint) {
  const core::UrlParts parts = core::split_url(endpoint);
  // An endpoint from the environment or a profile may have a user name or a path.
  std::string host = parts.user ? fmt::format("{}@", *parts.user) : "";
  host.append(parts.address).append(parts.path);
  // libcurl leaves the scheme's own port out of the header.
  const std::string_view own_port = parts.scheme == "https" ? ":443" : ":80";
  if (host.ends_with(own_port)) host.resize(host.size() - own_port.size());
  return host;
}

}  // namespace adapters::s3
