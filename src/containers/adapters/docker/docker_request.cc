#include "containers/adapters/docker/docker_request.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "base/core/encoding/percent.h"
#include "containers/adapters/docker/docker_json.h"

namespace adapters::docker {

using core::Errc;

namespace {

/// Docker's API has no error codes, so only the message distinguishes these causes.
core::Cause cause_in(std::string_view message) {
  const auto has = [message](const char* text) { return message.find(text) != std::string::npos; };
  if (has("bind source path does not exist")) return core::Cause::bind_source_missing;
  if (has("chown") && (has("not permitted") || has("not supported"))) {
    return core::Cause::ownership_refused;
  }
  return core::Cause::unspecified;
}

/// A failed mount is reported as `..., data: OPTIONS: REASON`, and the options can hold a password.
std::string without_mount_options(std::string message) {
  constexpr std::string_view kData = ", data: ";
  const std::size_t begin = message.find(kData);
  if (begin == std::string::npos) return message;
  const std::size_t reason = message.rfind(": ");
  return message.erase(begin, reason < begin + kData.size() ? std::string::npos : reason - begin);
}

}  // namespace

std::string encoded(std::string_view text) {
  return core::percent_encode(text);
}

std::string filters(const std::string& label, const std::string& value) {
  const std::string which = value.empty() ? label : label + "=" + value;
  return encoded(nlohmann::json{{"label", {which}}}.dump());
}

core::Error error_of(const DockerAnswer& answer) {
  std::string said = without_mount_options(text_in(answer.body, "message"));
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
  return {code, "Docker: " + said, cause_in(said)};
}

bool reports_missing_image(std::string_view message) {
  return message.find("No such image") != std::string_view::npos;
}

}  // namespace adapters::docker
