#include "containers/adapters/docker/docker_request.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "base/core/encoding/percent.h"
#include "containers/adapters/docker/docker_json.h"

namespace adapters::docker {

using core::Errc;

std::string encoded(std::string_view text) {
  return core::percent_encode(text);
}

std::string filters(const std::string& label, const std::string& value) {
  const std::string which = value.empty() ? label : label + "=" + value;
  return encoded(nlohmann::json{{"label", {which}}}.dump());
}

core::Error error_of(const DockerAnswer& answer) {
  std::string said = text_in(answer.body, "message");
  if (said.empty()) said = fmt::format("status {}", answer.status);
  const auto code = [&] {
    switch (answer.status) {
      case 400: return Errc::invalid;
      case 403:
      case 409: return Errc::conflict;
      case 404: return Errc::not_found;
      case 503: return Errc::unavailable;
      default: return Errc::unknown;
    }
  }();
  return {code, "Docker: " + said};
}

}  // namespace adapters::docker
