#pragma once

#include <string_view>

#include "base/core/json/json_reader.h"

namespace adapters {

/// Parses the body of a response from Docker. corrupt: core::read_json refuses the body.
inline core::Result<nlohmann::json> read_docker_response(std::string_view body) {
  auto json = core::read_json<nlohmann::json>(body);
  if (json) return json;
  return core::fail(core::Errc::corrupt, "malformed response from Docker: " + json.error().context);
}

}  // namespace adapters
