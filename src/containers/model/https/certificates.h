#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/shared.h"
#include "base/core/time.h"

// Certificates are ordinary cluster secrets with reserved names, so they are encrypted, backed up
// and restored like any other. Each has a key and its certificate chain as PEM.

namespace container {

inline constexpr const char* kAcmeAccountSecret = "clouduler-acme-account";
inline constexpr std::string_view kOrderedCertificatePrefix = "clouduler-acme.";
inline constexpr std::string_view kOwnCertificatePrefix = "clouduler-cert.";
inline constexpr std::size_t kMaxCertificateBytes = 64 << 10;

/// The secret with the certificate that the cluster has ordered for the domain.
std::string ordered_certificate_secret(const std::string& domain);

struct Certificate {
  std::vector<std::string> names;  // In lower case. They can be wildcards.
  core::WallMs begins_ms = 0;
  core::WallMs ends_ms = 0;
  std::string chain;
  std::string key;
  std::string directory = {};  // Of the ACME server that issued it; empty: a user added it.

  bool covers(std::string_view domain) const;
};

/// The content of a certificate's secret, and the `directory` in such a text.
std::string certificate_secret_text(const Certificate& certificate);
std::string certificate_directory(std::string_view secret_text);

/// The readable certificates, by the names of their secrets.
using Certificates = std::map<std::string, core::Shared<Certificate>>;

struct ChosenCertificate {
  std::string secret;
  const Certificate* certificate = nullptr;  // Null: the domain has none.

  bool is_own() const { return secret.starts_with(kOwnCertificatePrefix); }
};

/// A user's certificate takes precedence, and among those the one that expires last.
ChosenCertificate choose_certificate(const Certificates& all, const std::string& domain);

}  // namespace container
