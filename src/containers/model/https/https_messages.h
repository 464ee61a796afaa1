#pragma once

#include "containers/model/api/https.h"
#include "containers/model/https/https_state.h"

namespace container {

/// The settings as the API returns them, and as the git backup stores them.
inline api::HttpsSettings https_message(const HttpsSettings& settings) {
  return {settings.is_enabled, settings.email,           settings.acme_directory, settings.acme_ca,
          settings.image,      settings.trusted_proxies, settings.checks_domains};
}

/// The result is not validated.
inline HttpsSettings changed_https(const HttpsSettings& before, const api::HttpsChange& change) {
  return {change.enabled.value_or(before.is_enabled),
          change.email.value_or(before.email),
          change.acme_directory.value_or(before.acme_directory),
          change.acme_ca.value_or(before.acme_ca),
          change.image.value_or(before.image),
          change.trusted_proxies.value_or(before.trusted_proxies),
          change.check_domains.value_or(before.checks_domains)};
}

}  // namespace container
