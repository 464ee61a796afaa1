#pragma once

#include <optional>

#include "containers/model/api/common.h"

// HTTPS, its domains and its certificates. No response has a private key.

namespace api {

struct HttpsSettings {
  bool enabled;
  std::string email;
  std::string acme_directory;
  std::string acme_ca;
  std::string image;
  Strings trusted_proxies;
  bool check_domains;
};

struct HttpsChange {
  std::optional<bool> enabled{};
  std::optional<std::string> email{};
  std::optional<std::string> acme_directory{};
  std::optional<std::string> acme_ca{};
  std::optional<std::string> image{};
  std::optional<Strings> trusted_proxies{};
  std::optional<bool> check_domains{};
};

struct ChangedHttps {
  Inline<HttpsSettings> settings;
  std::string stack;  // Of the proxy.
  Strings warnings;
};

struct Domain {
  std::string domain;
  Strings services;
  OneOf<"none", "ok", "wrong-dns", "closed-port"> check;  // In the order of the stored results.
  Nullable<std::string> certificate;                      // `acme`, or the name of a user's.
  Nullable<std::string> expires;
  Nullable<std::string> next_order;
  Nullable<std::string> failure;
};

struct OwnCertificate {
  std::string name;
  Strings domains;
  Nullable<std::string> expires;
};

struct HttpsStatus {
  Inline<HttpsSettings> settings;
  std::string health_path;
  Nullable<std::string> address_holder;
  std::vector<Domain> domains;
  std::vector<OwnCertificate> certificates;
  Strings warnings;
};

struct NewCertificate {
  std::string pem;  // The certificate chain and its key, in any order.
};

struct AddedCertificate {
  Inline<OwnCertificate> certificate;
  Strings warnings;
};

}  // namespace api
