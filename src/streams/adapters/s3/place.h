#pragma once

#include <string>
#include <string_view>

#include "base/core/result.h"

namespace adapters::s3 {

/// Where a bucket is, as a URL says it:
/// `s3://bucket/prefix?region=R&endpoint=URL&path-style=true&profile=NAME`.
struct Place {
  std::string bucket;
  std::string prefix;              // Empty, or ends with `/`.
  std::string region;              // Empty: not said.
  std::string endpoint;            // `https://host:port`. Empty: not said.
  bool is_path_style = false;      // The bucket in the path instead of the host's name.
  bool is_virtual_hosted = false;  // The URL has an explicit `path-style=false`.
  std::string profile{};           // Of the shared AWS files. Empty: the default chain.
  bool operator==(const Place&) const = default;
};

/// invalid: it says why, and repeats nothing that may be a secret.
core::Result<Place> parse_place(std::string_view url);

/// The URL again, for people.
std::string text_of(const Place& place);

/// Whether requests name the bucket in the path. Without `path-style` in the URL they do so if the
/// endpoint is an IP address, which has no subdomains, or if the bucket name has a dot and the
/// endpoint uses TLS, because a wildcard certificate covers only one label. The endpoint must be
/// set.
bool uses_path_style(const Place& place);

/// Amazon's endpoint for a service, in the domain of the region's partition.
std::string aws_endpoint(std::string_view service, std::string_view region);

/// `host:port` of an endpoint; its signature covers that.
std::string host_of(std::string_view endpoint);

}  // namespace adapters::s3
