#include "containers/adapters/docker/registry_login.h"

#include <nlohmann/json.hpp>

#include "base/core/encoding/base64.h"
#include "base/core/json/json_reader.h"
#include "base/core/url.h"

namespace adapters {
namespace {

using Json = nlohmann::json;

constexpr std::string_view kDockerHub = "docker.io";

/// `https://index.docker.io/v1/` and `registry.example` as the name alone.
std::string name_in(std::string_view key) {
  const std::string_view name = core::split_url(key).address;
  return std::string(name == "index.docker.io" ? kDockerHub : name);
}

std::string text_at(const Json& json, const char* name) {
  const auto found = json.find(name);
  return found != json.end() && found->is_string() ? found->get<std::string>() : std::string();
}

}  // namespace

std::string registry_of(std::string_view image) {
  const std::size_t slash = image.find('/');
  if (slash == std::string_view::npos) return std::string(kDockerHub);
  const std::string_view first = image.substr(0, slash);
  const bool is_host = first.find_first_of(".:") != std::string_view::npos || first == "localhost";
  return std::string(is_host ? first : kDockerHub);
}

std::string auth_json(const ports::RegistryCredentials& credentials) {
  const bool is_hub = credentials.registry == kDockerHub;
  const Json json{{"serveraddress", is_hub ? "https://index.docker.io/v1/" : credentials.registry},
                  {"username", credentials.username},
                  {"password", credentials.password}};
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string registry_login(const std::string& config, std::string_view image) {
  const Json json = core::json_or_null<Json>(config);
  if (!json.is_object() || !json.contains("auths") || !json["auths"].is_object()) return {};
  const std::string registry = registry_of(image);
  for (const auto& [key, entry] : json["auths"].items()) {
    if (name_in(key) != registry || !entry.is_object()) continue;
    const std::string token = text_at(entry, "identitytoken");
    const std::string login = core::decode_base64(text_at(entry, "auth")).value_or("");
    const std::size_t colon = login.find(':');
    Json header{{"serveraddress", key}};
    if (!token.empty()) {
      header["identitytoken"] = token;
    } else if (colon != std::string::npos) {
      header["username"] = login.substr(0, colon);
      header["password"] = login.substr(colon + 1);
    } else {
      continue;
    }
    std::string text;
    core::append_base64(header.dump(), text, core::Base64::url);
    return text;
  }
  return {};
}

}  // namespace adapters
