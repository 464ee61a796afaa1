#include "streams/protocol/http/stored_name.h"

#include <utility>

#include "streams/protocol/http/target.h"

namespace durable {
namespace {

// All three are part of the stored format.
constexpr std::string_view kRoots[] = {"__groups", "__access"};
constexpr char kEnd = '\x01';    // Follows a root that is the whole name.
constexpr char kSlash = '\x02';  // Replaces the slash after a root, so the name does not grow.

/// The length of the root that `name` starts with; 0 if there is none.
std::size_t root_length(std::string_view name) {
  for (const std::string_view root : kRoots) {
    if (name.starts_with(root)) return root.size();
  }
  return 0;
}

}  // namespace

std::string stored_prefix(std::string prefix) {
  const std::size_t at = root_length(prefix);
  if (at > 0 && at < prefix.size() && prefix[at] == '/') prefix[at] = kSlash;
  return prefix;
}

std::string stored_name(std::string name) {
  if (!name.empty() && root_length(name) == name.size()) return name + kEnd;
  return stored_prefix(std::move(name));
}

std::string public_name(std::string stored) {
  const std::size_t at = root_length(stored);
  if (at == 0 || at == stored.size()) return stored;
  if (stored[at] == kSlash) stored[at] = '/';
  if (stored[at] == kEnd) stored.resize(at);
  return stored;
}

bool is_legacy_name(std::string_view stored) {
  // This covers the reserved names too, by their control character.
  return broken_name_rule(stored) != nullptr;
}

}  // namespace durable
