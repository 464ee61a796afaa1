#include "containers/model/https/certificates.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/crc64.h"
#include "containers/model/state/names.h"

namespace container {
namespace {

constexpr std::string_view kDirectoryLine = "ACME directory: ";

}  // namespace

std::string ordered_certificate_secret(const std::string& domain) {
  std::string name = std::string(kOrderedCertificatePrefix) + domain;
  if (is_service_name(name)) return name;
  return fmt::format("{:.46}_{:016x}", name, core::extend_crc64(0, domain));
}

bool Certificate::covers(std::string_view domain) const {
  const std::string wildcard = fmt::format("*{}", domain.substr(domain.find('.')));
  return std::ranges::contains(names, domain) || std::ranges::contains(names, wildcard);
}

std::string certificate_secret_text(const Certificate& certificate) {
  std::string pem = certificate.key + certificate.chain;
  if (certificate.directory.empty()) return pem;
  return fmt::format("{}{}\n{}", kDirectoryLine, certificate.directory, pem);
}

std::string certificate_directory(std::string_view secret_text) {
  if (!secret_text.starts_with(kDirectoryLine)) return "";
  secret_text.remove_prefix(kDirectoryLine.size());
  return std::string(secret_text.substr(0, secret_text.find('\n')));
}

ChosenCertificate choose_certificate(const Certificates& all, const std::string& domain) {
  ChosenCertificate chosen;
  for (auto at = all.lower_bound(std::string(kOwnCertificatePrefix));
       at != all.end() && at->first.starts_with(kOwnCertificatePrefix); ++at) {
    const Certificate& own = *at->second;
    const bool is_later =
        chosen.certificate == nullptr || own.ends_ms > chosen.certificate->ends_ms;
    if (is_later && own.covers(domain)) chosen = {at->first, &own};
  }
  if (chosen.certificate != nullptr) return chosen;
  const auto ordered = all.find(ordered_certificate_secret(domain));
  if (ordered == all.end() || !ordered->second->covers(domain)) return {};
  return {ordered->first, &*ordered->second};
}

}  // namespace container
