#pragma once

#include <string>
#include <string_view>

#include "base/core/result.h"

namespace adapters {

inline constexpr std::string_view kRadosScheme = "rados://";

/// `rados://USER@POOL?conf=PATH`. It has no key, because the command log stores it.
struct RadosUrl {
  std::string user;  // Without `client.`.
  std::string pool;
  std::string config = "/etc/ceph/ceph.conf";
  bool operator==(const RadosUrl&) const = default;
};

/// invalid: the error states the rule. It does not repeat the URL, which may contain a key.
core::Result<RadosUrl> parse_rados_url(std::string_view url);

}  // namespace adapters
