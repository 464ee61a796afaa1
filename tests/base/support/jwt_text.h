#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "base/core/encoding/base64.h"

namespace tests {

/// Returns a JWT that sim::FakeJwtKeys accepts with the key "k". The arguments are JSON merge
/// patches of valid claims and of a valid header.
inline std::string jwt_text(const std::string& claims_patch = "{}",
                            const std::string& header_patch = "{}") {
  const auto part = [](const char* valid, const std::string& patch) {
    auto json = nlohmann::json::parse(valid);
    json.merge_patch(nlohmann::json::parse(patch));
    std::string text;
    core::append_base64(json.dump(), text, core::Base64::url);
    std::erase(text, '=');
    return text;
  };
  return part(R"({"alg":"ES256","kid":"k"})", header_patch) + "." +
         part(R"({"iss":"app","aud":"us","sub":"ann","exp":100,"grants":["read=chat/1"]})",
              claims_patch) +
         ".k";
}

}  // namespace tests
