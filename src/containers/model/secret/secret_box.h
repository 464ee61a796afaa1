#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace container {

/// Seals texts with the key that all nodes of a cluster have, and opens them: what is in the log is
/// sealed. docs/internals/decisions/0027 says what that protects against.
///
/// A text that is sealed again for the same place comes to the same bytes, so that a deploy that
/// changes nothing is one, and nothing here needs chance. Holds no state; any thread may use it.
class SecretBox {
 public:
  /// `keys`: NodeIdentity::sealing_key, one a line. The first one seals; each of them opens.
  explicit SecretBox(std::string_view keys);
  /// For keys that are rotated: asks for them at each use.
  explicit SecretBox(std::function<std::string()> keys);

  /// `place` says whose secret it is, and is not secret itself: place_of().
  std::string seal(std::string_view place, std::string_view text) const;

  /// corrupt: it was sealed with another key or for another place, or is damaged.
  core::Result<std::string> open(std::string_view place, std::string_view sealed) const;

 private:
  std::function<std::string()> keys_;
};

/// Of a secret that a stack brings along; of one that the cluster keeps `stack` is empty.
std::string place_of(std::string_view stack, std::string_view secret);

/// Of what a stack was deployed with: StackInputs.
std::string place_of_variable(std::string_view stack, std::string_view name);
std::string place_of_file(std::string_view stack, std::string_view path);

/// Of what the containers of a service get as their environment.
std::string place_of_environment(std::string_view stack, std::string_view service);

/// Of the driver options of the Docker volume `name`, which several stacks can declare.
std::string place_of_volume(std::string_view name);

}  // namespace container
