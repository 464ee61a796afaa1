#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace container {

/// One of the copies that a service asks for. `slot` counts from 1; of a global service it is the
/// number of the node.
struct InstanceKey {
  std::string stack;
  std::string service;
  std::uint64_t slot = 1;
  auto operator<=>(const InstanceKey&) const = default;
};

/// `web.api.1`: what the API and the command line call it. No stack has a dot in its name.
std::string text_of(const InstanceKey& key);
std::optional<InstanceKey> parse_instance_key(std::string_view text);

/// One placement of an instance: it never runs on two nodes. What a container's labels name.
struct Run {
  InstanceKey instance;
  std::uint64_t epoch = 0;  // The log entry that placed it: rises, and is never used twice (Q31).
  auto operator<=>(const Run&) const = default;
};

}  // namespace container
