#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace permit {

struct AccessToken {
  std::string name;
  std::string grants;
  std::optional<std::string> expires_at{};
};

struct AccessTokenList {
  std::vector<AccessToken> tokens;
};

struct NewAccessToken {
  static constexpr bool kIgnoresUnknownFields = true;
  std::string name;
  std::map<std::string, std::string> fields;  // See fields_of().
};

}  // namespace permit
