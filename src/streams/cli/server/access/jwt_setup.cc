#include "streams/cli/server/access/jwt_setup.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>
#include <vector>

#include "base/adapters/files/file_start.h"
#include "base/adapters/jwt/issuer_keys.h"
#include "base/adapters/tls/trust.h"

namespace app {
namespace {

core::Result<std::string> read_jwt_file(const std::string& path) {
  TRY(auto text, adapters::read_file_start(path, permit::kMaxIssuersFileBytes + 1));
  if (!text) return core::fail(core::Errc::invalid, "the file does not exist");
  return std::move(*text);
}

core::Result<std::unique_ptr<ports::JwtKeys>> open_issuer_keys(
    const permit::JwtIssuer& issuer, const std::filesystem::path& folder) {
  const auto refuse = [&](const char* field, const std::string& value, const core::Error& error) {
    return core::fail(core::Errc::invalid, fmt::format("issuer '{}': {} {}: {}", issuer.issuer,
                                                       field, value, error.context));
  };
  std::vector<adapters::JwtPublicKey> keys;
  for (const std::string& name : issuer.public_keys) {
    const std::string path = (folder / name).string();
    auto key = read_jwt_file(path).and_then(adapters::JwtPublicKey::from_pem);
    if (!key) return refuse("public_keys", path, key.error());
    keys.push_back(std::move(*key));
  }
  std::optional<adapters::JwksSource> source;
  if (!issuer.jwks_url.empty()) {
    const std::string ca_file = issuer.jwks_ca.empty() ? "" : (folder / issuer.jwks_ca).string();
    if (!ca_file.empty()) {
      const auto trust = adapters::TlsTrust(ca_file).context();
      if (!trust) return refuse("jwks_ca", ca_file, trust.error());
    }
    auto checked = adapters::jwks_source(issuer.jwks_url, ca_file);
    if (!checked) {
      return refuse("jwks_url", adapters::url_for_messages(issuer.jwks_url), checked.error());
    }
    source = std::move(*checked);
  }
  return std::make_unique<adapters::IssuerKeys>(std::move(keys), std::move(source));
}

}  // namespace

core::Result<std::unique_ptr<drivers::JwtVerifier>> open_jwt_verifier(const std::string& path) {
  TRY(const std::string text, read_jwt_file(path));
  TRY(const auto settings, permit::parse_jwt_issuers(text));
  std::vector<drivers::JwtVerifier::Issuer> issuers;
  for (const permit::JwtIssuer& issuer : settings) {
    TRY(auto keys, open_issuer_keys(issuer, std::filesystem::path(path).parent_path()));
    issuers.push_back({issuer, std::move(keys)});
  }
  return std::make_unique<drivers::JwtVerifier>(std::move(issuers));
}

}  // namespace app
