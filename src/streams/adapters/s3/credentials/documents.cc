#include "streams/adapters/s3/credentials/documents.h"

#include <time.h>

#include <cstring>
#include <pugixml.hpp>

#include "base/core/encoding/ascii.h"
#include "base/core/json/json_reader.h"
#include "streams/adapters/s3/xml_reader.h"

namespace adapters::s3 {
namespace {

constexpr std::size_t kMaxErrorCodeBytes = 64;

std::unexpected<core::Error> malformed_document(const std::string& reason) {
  return core::fail(core::Errc::unavailable, "the response is malformed: " + reason);
}

/// Parses a time such as 2030-01-31T12:00:00.5Z or 2030-01-31T13:00:00+01:00, to whole seconds.
std::optional<core::WallMs> parse_expiration(const std::string& text) {
  std::tm time{};
  const char* rest = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &time);
  if (rest == nullptr) return {};
  if (*rest == '.') rest += 1 + std::strspn(rest + 1, "0123456789");
  std::tm zone{};
  rest = ::strptime(rest, "%z", &zone);
  if (rest == nullptr || *rest != '\0') return {};
  return (core::WallMs{::timegm(&time)} - zone.tm_gmtoff) * 1000;
}

core::Result<IssuedCredentials> validated(Credentials credentials, const std::string& expiration) {
  if (credentials.access_key.empty() || credentials.secret_key.empty()) {
    return malformed_document("AccessKeyId or SecretAccessKey is missing");
  }
  // Both values are sent in HTTP headers.
  if (core::has_controls(credentials.access_key) || core::has_controls(credentials.session_token)) {
    return malformed_document("the access key or the session token has a control character");
  }
  IssuedCredentials issued{std::move(credentials), std::nullopt};
  if (expiration.empty()) return issued;
  issued.expires_at = parse_expiration(expiration);
  if (!issued.expires_at) return malformed_document("Expiration is not an RFC 3339 time");
  return issued;
}

core::Result<IssuedCredentials> parse_json_credentials(std::string_view json, const char* token_key,
                                                       bool is_versioned) {
  auto object = core::json_or_null<nlohmann::json>(json);
  if (!object.is_object()) return malformed_document("it is not a JSON object");
  if (is_versioned && (!object["Version"].is_number_integer() || object["Version"] != 1)) {
    return malformed_document("Version must be 1");
  }
  const auto text = [&object](const char* key) {
    return object[key].is_string() ? object[key].get<std::string>() : std::string();
  };
  if (!object["Expiration"].is_null() && !object["Expiration"].is_string()) {
    return malformed_document("Expiration is not an RFC 3339 time");
  }
  return validated({text("AccessKeyId"), text("SecretAccessKey"), text(token_key)},
                   text("Expiration"));
}

}  // namespace

core::Result<IssuedCredentials> parse_process_output(std::string_view json) {
  return parse_json_credentials(json, "SessionToken", true);
}

core::Result<IssuedCredentials> parse_role_credentials(std::string_view json) {
  return parse_json_credentials(json, "Token", false);
}

core::Result<IssuedCredentials> parse_sts_credentials(std::string_view xml) {
  pugi::xml_document document;
  if (!read_xml(xml, document)) return malformed_document("it is not XML");
  const pugi::xml_node node = document.child("AssumeRoleWithWebIdentityResponse")
                                  .child("AssumeRoleWithWebIdentityResult")
                                  .child("Credentials");
  const auto text = [&node](const char* name) {
    return std::string(core::trimmed(node.child_value(name), " \t\r\n"));
  };
  return validated({text("AccessKeyId"), text("SecretAccessKey"), text("SessionToken")},
                   text("Expiration"));
}

std::string parse_sts_error_code(std::string_view xml) {
  pugi::xml_document document;
  if (!read_xml(xml, document)) return {};
  const std::string code = document.child("ErrorResponse").child("Error").child_value("Code");
  return code.size() > kMaxErrorCodeBytes || core::has_controls(code) ? std::string() : code;
}

}  // namespace adapters::s3
